using System.ComponentModel;

namespace Barnabas.Coordination.Groups;

/// <summary>The sender of a request, and the request's version.</summary>
[Obsolete(InternalUse.Message, DiagnosticId = InternalUse.DiagnosticId), EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct ClientOrigin(short ApiVersion, string ClientId, string ClientHost)
{
    /// <summary>Whether the sender may describe a topic; null if it may describe all topics. Thread-safe.</summary>
    internal Func<string, bool>? MayDescribe { get; init; }
}
