using System.Buffers.Text;
using System.Globalization;
using System.Text;
using System.Text.Json.Nodes;
using Barnabas.Network.Sasl.Jaas;
using Barnabas.Network.Security;

namespace Barnabas.Network.Sasl.OAuth;

/// <summary>Creates the unsigned tokens that Kafka uses for development, from the <c>unsecuredLogin…</c> options of a JAAS entry. Immutable.</summary>
internal sealed class UnsignedTokens
{
    private const string Lifetime = "unsecuredLoginLifetimeSeconds";
    private const string NumberClaim = "unsecuredLoginNumberClaim_";

    private readonly JaasEntry _jaas;
    private readonly JsonObject _claims = [];
    private readonly double _seconds;

    public UnsignedTokens(JaasEntry jaas)
    {
        _jaas = jaas;
        _seconds = jaas[Lifetime] is null ? 3600 : Math.Clamp(Number(Lifetime), 0, int.MaxValue);
        foreach (var (name, value) in jaas.WithPrefix("unsecuredLoginStringClaim_"))
        {
            _claims[name] = value;
        }

        foreach (string name in jaas.WithPrefix(NumberClaim).Keys)
        {
            _claims[name] = Number(NumberClaim + name);
        }

        foreach (var (name, list) in jaas.WithPrefix("unsecuredLoginListClaim_"))
        {
            // The first character is the delimiter.
            _claims[name] = new JsonArray([.. (list.Length > 1 ? list[1..].Split(list[0]) : []).Select(static item => (JsonNode)item)]);
        }

        string subject = jaas["unsecuredLoginPrincipalClaimName"] ?? "sub";
        if (!_claims.ContainsKey(subject))
        {
            throw new SettingException(
                $"OAUTHBEARER has no source of tokens: set {TokenSources.EndpointKey}, pass a token callback to SaslOptions.OAuthBearer in a client's code "
                + $"or, for development, add unsecuredLoginStringClaim_{subject}=\"name\" to {jaas.Source}.");
        }
    }

    public BearerToken Issue(DateTimeOffset now)
    {
        JsonNode claims = _claims.DeepClone();
        claims["iat"] = now.ToUnixTimeSeconds();
        claims["exp"] = (now.ToUnixTimeMilliseconds() / 1000.0) + _seconds;
        string token = $"{Base64Url.EncodeToString("""{"alg":"none"}"""u8)}.{Base64Url.EncodeToString(Encoding.UTF8.GetBytes(claims.ToJsonString()))}.";
        return new(token, null, _jaas.WithPrefix("unsecuredLoginExtension_"));
    }

    private double Number(string option) => double.TryParse(_jaas[option], CultureInfo.InvariantCulture, out double number) && double.IsFinite(number)
        ? number
        : throw new SettingException($"{option} in {_jaas.Source} is '{_jaas[option]}': set it to a number.");
}
