using Barnabas.Network.Security;

namespace Barnabas.Broker.Authentication;

/// <summary>A mechanism's answer to one message of a client: a challenge, or the verdict. Immutable.</summary>
internal abstract record LoginStep
{
    /// <summary>The client has to answer <paramref name="Reply"/>.</summary>
    public sealed record Challenge(byte[] Reply) : LoginStep;

    /// <summary>The client is <paramref name="Principal"/>, until its credential expires if it does.</summary>
    public sealed record Accepted(byte[] Reply, KafkaPrincipal Principal, DateTimeOffset? ExpiresAt = null) : LoginStep;

    /// <param name="Message">For the client. It does not tell whether a user exists.</param>
    /// <param name="Detail">For the broker's log.</param>
    public sealed record Refused(string Message, string Detail) : LoginStep
    {
        /// <summary>A refusal whose reason the client may know.</summary>
        public static Refused Openly(string reason) => new($"Authentication failed: {reason}", reason);

        /// <summary>A refusal in Kafka's words for any wrong credential.</summary>
        public static Refused Discreetly(string mechanism, string detail) =>
            new($"Authentication failed during authentication due to invalid credentials with SASL mechanism {mechanism}", detail);
    }
}
