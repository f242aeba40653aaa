using Barnabas.Network.Security;

namespace Barnabas.Broker.Authentication;

/// <summary>A mechanism's reply to one client message: a challenge, or the final result. Immutable.</summary>
internal abstract record LoginStep
{
    /// <summary>The client has to answer <paramref name="Reply"/>.</summary>
    public sealed record Challenge(byte[] Reply) : LoginStep;

    /// <summary>The client is authenticated as <paramref name="Principal"/>, until its credential expires, if ever.</summary>
    public sealed record Accepted(byte[] Reply, KafkaPrincipal Principal, DateTimeOffset? ExpiresAt = null) : LoginStep
    {
        /// <summary>Says whether the credential has been deleted or changed since. Null if the node cannot know that.</summary>
        public Func<bool>? IsRevoked { get; init; }
    }

    /// <param name="Message">For the client. It does not reveal whether a user exists.</param>
    /// <param name="Detail">For the broker's log.</param>
    public sealed record Refused(string Message, string Detail) : LoginStep
    {
        /// <summary>A rejection whose reason may be sent to the client.</summary>
        public static Refused Openly(string reason) => new($"Authentication failed: {reason}", reason);

        /// <summary>A rejection with Kafka's generic message for invalid credentials.</summary>
        public static Refused Discreetly(string mechanism, string detail) =>
            new($"Authentication failed during authentication due to invalid credentials with SASL mechanism {mechanism}", detail);
    }
}
