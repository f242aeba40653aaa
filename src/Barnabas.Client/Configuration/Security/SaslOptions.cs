using Barnabas.Network.Sasl;
using Barnabas.Network.Sasl.Jaas;
using Barnabas.Network.Sasl.Kerberos;
using Barnabas.Network.Sasl.OAuth;

namespace Barnabas.Client.Security;

/// <summary>
/// How a client logs in if its <see cref="ClientOptions.SecurityProtocol"/> has SASL: the <c>sasl.*</c> keys. No property returns a secret, so the options can be
/// logged. Immutable.
/// </summary>
public sealed class SaslOptions : IEquatable<SaslOptions>
{
    internal const string MechanismKey = "sasl.mechanism";
    internal const string JaasKey = "sasl.jaas.config";

    private readonly Dictionary<string, string> _values;

    private SaslOptions(Dictionary<string, string> values, Func<CancellationToken, Task<OAuthToken>>? tokens) => (_values, Tokens) = (values, tokens);

    /// <summary><c>sasl.mechanism</c>, in Kafka's spelling.</summary>
    public string Mechanism => this[MechanismKey] ?? SaslMechanisms.Gssapi;

    internal static SaslOptions None { get; } = new([], null);

    internal Func<CancellationToken, Task<OAuthToken>>? Tokens { get; }

    internal string? this[string key] => _values.GetValueOrDefault(key);

    /// <summary>PLAIN, which sends the password as it is: use it only with TLS.</summary>
    public static SaslOptions Plain(string username, string password) => Of(SaslMechanisms.Plain, ("username", username), ("password", password));

    /// <summary>SCRAM-SHA-256.</summary>
    public static SaslOptions ScramSha256(string username, string password) => Of(SaslMechanisms.ScramSha256, ("username", username), ("password", password));

    /// <summary>SCRAM-SHA-512.</summary>
    public static SaslOptions ScramSha512(string username, string password) => Of(SaslMechanisms.ScramSha512, ("username", username), ("password", password));

    /// <summary>Logs in as the owner of a delegation token.</summary>
    /// <param name="tokenId">The token's id.</param>
    /// <param name="hmac">Its HMAC, in Base64.</param>
    /// <param name="mechanism">A SCRAM mechanism that the brokers have enabled.</param>
    public static SaslOptions DelegationToken(string tokenId, string hmac, string mechanism = SaslMechanisms.ScramSha256) =>
        Of(SaslMechanisms.ScramSha256, ("username", tokenId), ("password", hmac), ("tokenauth", "true")).With(MechanismKey, mechanism);

    /// <summary>OAUTHBEARER with tokens that the application obtains. Each client makes one call at a time, when a login needs a new token.</summary>
    public static SaslOptions OAuthBearer(Func<CancellationToken, Task<OAuthToken>> tokens) => new(new() { [MechanismKey] = SaslMechanisms.OAuthBearer }, tokens);

    /// <summary>OAUTHBEARER with tokens that the client requests from an identity provider, by the client credentials grant.</summary>
    public static SaslOptions OAuthClientCredentials(Uri tokenEndpoint, string clientId, string clientSecret, string? scope = null) =>
        Of(SaslMechanisms.OAuthBearer, ("clientId", clientId), ("clientSecret", clientSecret), ("scope", scope)).With(TokenSources.EndpointKey, tokenEndpoint.OriginalString);

    /// <summary>GSSAPI with the tickets of the user who runs the process, as after <c>kinit</c>.</summary>
    /// <param name="serviceName">The first part of the brokers' principals, usually <c>kafka</c>.</param>
    public static SaslOptions Kerberos(string serviceName) => Of(SaslMechanisms.Gssapi, ("useTicketCache", "true")).With(KerberosSetup.ServiceKey, serviceName);

    /// <summary>GSSAPI as a principal whose key is in a keytab file. Only on Linux.</summary>
    public static SaslOptions Kerberos(string serviceName, string principal, string keytab) =>
        Of(SaslMechanisms.Gssapi, ("useKeyTab", "true"), ("keyTab", keytab), ("principal", principal)).With(KerberosSetup.ServiceKey, serviceName);

    public bool Equals(SaslOptions? other) =>
        other is not null && Tokens == other.Tokens && _values.Count == other._values.Count && _values.All(pair => other[pair.Key] == pair.Value);

    public override bool Equals(object? obj) => Equals(obj as SaslOptions);

    public override int GetHashCode() => HashCode.Combine(Mechanism, _values.Count);

    public override string ToString() => Mechanism;

    internal SaslOptions With(string key, string value) => new(new(_values) { [key] = key == MechanismKey ? SaslMechanisms.Find(value) ?? value : value }, Tokens);

    private static SaslOptions Of(string mechanism, params (string Name, string? Value)[] options) => None.With(MechanismKey, mechanism).With(JaasKey, JaasEntry.Format(mechanism, options));
}
