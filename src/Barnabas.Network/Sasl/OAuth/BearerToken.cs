namespace Barnabas.Network.Sasl.OAuth;

/// <summary>An access token and the SASL extensions to send with it (KIP-342). Not a record, because the value is a secret. Immutable.</summary>
internal sealed class BearerToken(string value, DateTimeOffset? expiresAt, IReadOnlyDictionary<string, string> extensions)
{
    public string Value { get; } = value;

    /// <summary>Null if the token is only for the logins that wait for it.</summary>
    public DateTimeOffset? ExpiresAt { get; } = expiresAt;

    public IReadOnlyDictionary<string, string> Extensions { get; } = extensions;
}
