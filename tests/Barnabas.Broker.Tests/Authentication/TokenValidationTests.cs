using System.Buffers.Text;
using System.Security.Cryptography;
using System.Text;
using Barnabas.Broker.Authentication;
using Barnabas.Broker.Authentication.OAuth;
using Barnabas.Broker.Tests.Background;
using Barnabas.Network.Sasl;
using Barnabas.Network.Sasl.Jaas;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Broker.Tests.Authentication;

/// <summary>Tokens with a valid signature, and what else decides about them. In the JSON of these tests, ' stands for ".</summary>
public sealed class TokenValidationTests : IDisposable
{
    private const string Header = "'alg':'RS256','kid':'k'";
    private const string Times = "'iat':1,'exp':9999999999";
    private const string Claims = $"{Times},'name':'admin'";

    private static readonly RSA Strong = RSA.Create(2048);

    private readonly string _keyFile = Path.GetTempFileName();

    public void Dispose() => File.Delete(_keyFile);

    [Theory]
    [InlineData(@" admin\t", "User:admin")]
    [InlineData("admin\u00A0", "User:admin\u00A0")]
    [InlineData("\u3000admin\u2003", "User:\u3000admin\u2003")]
    public async Task A_name_is_trimmed_as_in_Java(string name, string user) => Assert.Equal(user, await VerdictAsync(Header, $"{Times},'name':'{name}'"));

    [Theory]
    [InlineData($"{Times},'name':['admin']", "name claim is not a string")]
    [InlineData($"{Times},'name':7", "name claim is not a string")]
    [InlineData($"{Times},'name':null", "no name claim")]
    [InlineData($"{Times},'name':'eve','name':'admin'", "'name' twice")]
    [InlineData($@"{Times},'name':'eve','n\u0061me':'admin'", "'name' twice")]
    [InlineData($"{Claims},'sub':7", "sub claim is not a string")]
    [InlineData($"{Claims},'iss':['a']", "iss claim is not a string")]
    [InlineData($"{Claims},'aud':[7]", "aud claim")]
    [InlineData($"{Claims},'nbf':'1'", "nbf claim is not a number")]
    [InlineData("'iat':1,'exp':'9999999999','name':'admin'", "exp claim is not a number")]
    public async Task An_ambiguous_claim_is_refused(string claims, string reason) => Assert.Contains(reason, await VerdictAsync(Header, claims));

    [Theory]
    [InlineData("'alg':'RS256'", "User:admin")]
    [InlineData($"{Header},'crit':['x'],'x':1", "has crit")]
    [InlineData($"{Header},'cty':'JWT'", "nested token")]
    [InlineData($"{Header},'x5t':'abc'", "User:admin")]
    [InlineData($"{Header},'kid':'k'", "'kid' twice")]
    [InlineData("'alg':'RS256','kid':7", "kid in the token's header is not a string")]
    [InlineData(@"'alg':'RS256','kid':'other\n'", "has no key 'other?'")]
    [InlineData("'alg':'ES256','kid':'k'", "does not fit the algorithm ES256")]
    [InlineData("'alg':'PS256','kid':'k'", "not signed by a key")]
    [InlineData("'alg':'EdDSA','kid':'k'", "algorithm is 'EdDSA', but the broker verifies only")]
    [InlineData("'alg':'HS256','kid':'k'", "algorithm is 'HS256'")]
    [Slow]
    public async Task The_header_must_name_a_known_key_and_algorithm_and_nothing_critical(string header, string verdict) =>
        Assert.Contains(verdict, await VerdictAsync(header, Claims));

    [Theory]
    [InlineData(",'use':'sig','key_ops':['sign','verify']", "User:admin")]
    [InlineData(",'use':'enc'", "is not for signatures")]
    [InlineData(",'key_ops':['encrypt']", "is not for verifying")]
    public async Task A_key_must_be_meant_for_verifying(string purpose, string verdict) =>
        Assert.Contains(verdict, await VerdictAsync(Header, Claims, purpose));

    [Fact]
    public async Task A_weak_key_is_refused()
    {
        using var weak = RSA.Create(1024);

        Assert.Contains("has 1024 bits, but RSA keys need 2048", await VerdictAsync(Header, Claims, key: weak));
    }

    [Fact]
    public async Task A_large_token_is_accepted() => Assert.Equal("User:admin", await VerdictAsync(Header, $"{Claims},'groups':'{new string('g', 340_000)}'"));

    [Theory]
    [InlineData("'sub':'admin ','scope':['a',' b']", "User:admin ")]
    [InlineData("'sub':'admin','scope':'a b'", "the token lacks the scope a")]
    [InlineData("'sub':['admin'],'scope':['a','b']", "the token's sub claim is not a string")]
    public async Task An_unsigned_token_is_read_as_in_Kafka(string claims, string verdict)
    {
        UnsignedTokenValidator validator =
            new(JaasParser.ParseProperty("Module required unsecuredValidatorRequiredScope=\"a b\";", "key"), TimeProvider.System);

        Assert.Equal(verdict, Describe(await validator.ValidateAsync($"{Encode("'alg':'none'")}.{Encode($"{Times},{claims}")}.")));
    }

    private static string Json(string members) => $"{{{members.Replace('\'', '"')}}}";

    private static string Encode(string members) => IdentityProvider.Encode(Json(members));

    private static string Describe(LoginStep step) => step is LoginStep.Accepted accepted ? accepted.Principal.ToString() : ((LoginStep.Refused)step).Detail;

    /// <summary>Returns the principal, or the reason of the refusal.</summary>
    private async Task<string> VerdictAsync(string header, string claims, string purpose = "", RSA? key = null)
    {
        key ??= Strong;
        RSAParameters numbers = key.ExportParameters(false);
        string modulus = Base64Url.EncodeToString(numbers.Modulus);
        File.WriteAllText(_keyFile, Json($"'keys':[{{'kty':'RSA','kid':'k','n':'{modulus}','e':'{Base64Url.EncodeToString(numbers.Exponent)}'{purpose}}}]"));
        Dictionary<string, string> values =
            new() { ["sasl.oauthbearer.jwks.endpoint.url"] = $"file:{_keyFile}", ["sasl.oauthbearer.sub.claim.name"] = "name" };
        SaslSettings settings = new()
        {
            Mechanism = SaslMechanisms.OAuthBearer,
            MechanismKey = "sasl.enabled.mechanisms",
            Jaas = JaasEntry.Empty(SaslMechanisms.OAuthBearer, "key"),
            Values = values.GetValueOrDefault,
            Properties = new(new Dictionary<string, string>()),
            Time = TimeProvider.System,
        };
        string content = $"{Encode(header)}.{Encode(claims)}";
        byte[] signature = key.SignData(Encoding.ASCII.GetBytes(content), HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        SigningKeys keys = new(settings, NullLogger.Instance, TestTasks.On(TimeProvider.System));

        // Some verdicts need no key, and Windows deletes no file that is still being read.
        await keys.GetAsync(id: null);
        SignedTokenValidator validator = new(settings, keys);
        return Describe(await validator.ValidateAsync($"{content}.{Base64Url.EncodeToString(signature)}"));
    }
}
