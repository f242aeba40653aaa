using System.Collections.ObjectModel;

namespace Barnabas.Client.Security;

/// <summary>An access token that the application has obtained, for <see cref="SaslOptions.OAuthBearer"/>. Its value cannot be read back. Immutable.</summary>
/// <param name="value">The token, without the word <c>Bearer</c>.</param>
/// <param name="expiresAt">When it expires.</param>
public sealed class OAuthToken(string value, DateTimeOffset expiresAt)
{
    /// <summary>The client asks for another token when 80% of the time until then has passed.</summary>
    public DateTimeOffset ExpiresAt { get; } = expiresAt;

    /// <summary>SASL extensions to send with the token (KIP-342), which some hosted services require.</summary>
    public IReadOnlyDictionary<string, string> Extensions { get; init; } = ReadOnlyDictionary<string, string>.Empty;

    internal string Value { get; } = value;
}
