namespace Barnabas.Coordination.Groups;

/// <summary>The sender of a request, and the request's version.</summary>
internal readonly record struct ClientOrigin(short ApiVersion, string ClientId, string ClientHost)
{
    /// <summary>Whether the sender may describe a topic; null if it may describe all topics. Thread-safe.</summary>
    internal Func<string, bool>? MayDescribe { get; init; }

    /// <summary>The round trip of the sender's connection; 0 if it is unknown.</summary>
    internal long RoundTripMs { get; init; }
}
