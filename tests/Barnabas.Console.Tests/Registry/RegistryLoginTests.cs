using System.Buffers.Text;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Barnabas.Client.Administration.Security;
using Barnabas.Network.Serving;
using Barnabas.Testing;
using Barnabas.WebConsole.Tests.Fixtures;
using static Barnabas.WebConsole.Tests.Fixtures.RegistryCalls;

namespace Barnabas.WebConsole.Tests.Registry;

public sealed class RegistryLoginTests
{
    private const string Register = "POST /subjects/orders-value/versions", RegisterOther = "POST /subjects/other-value/versions";

    private static readonly TestUser Alice = new TestUser("alice") { Password = "sé:cret" }.Writes("orders");

    [Fact]
    public async Task A_password_gives_the_rights_of_its_user_until_it_is_changed()
    {
        await using var site = await Site.StartAsync(new() { SecurityProtocol = SecurityProtocol.SaslPlaintext, Users = [Alice] });
        Assert.Contains("name and password", (string?)(await site.Http.AskAsync(site.Url, "GET /subjects", 40101))["message"]);
        await site.Http.AskAsync(site.Url, Register, 200, Schema, Basic("alice", Alice.Password));
        await site.Http.AskAsync(site.Url, RegisterOther, 40301, Schema, Basic("alice", Alice.Password));

        // A wrong password and an unknown user look alike.
        (string, string)[] wrong =
        [
            Basic("alice", "other"), Basic("nobody", "other"), Basic("alice", ""),
            ("Authorization", "Basic !"), ("Authorization", "Bearer x"), ("Authorization", "x"),
        ];
        var refusals = await Task.WhenAll(wrong.Select(header => site.Http.AskAsync(site.Url, "GET /subjects", 40101, null, header)));
        Assert.Single(refusals.DistinctBy(refusal => refusal.ToJsonString()));

        await SetPasswordAsync("first");
        await site.Http.AskAsync(site.Url, "GET /subjects", 200, null, Basic("scram=only,", "first"));
        await SetPasswordAsync("second");
        await site.Http.AskAsync(site.Url, "GET /subjects", 40101, null, Basic("scram=only,", "first"));
        await site.Http.AskAsync(site.Url, "GET /subjects", 200, null, Basic("scram=only,", "second"));

        async Task SetPasswordAsync(string password)
        {
            var before = site.Cluster.Broker.Image.Scram;
            (await site.Cluster.Admin.AlterUserScramCredentialsAsync([ScramAlteration.Upsert("scram=only,", ScramMechanism.Sha512, password)])).EnsureSuccess();
            await site.Cluster.UntilAsync(_ => Task.FromResult(!ReferenceEquals(before, site.Cluster.Broker.Image.Scram)), "the broker has the password");
        }
    }

    [Fact]
    public async Task A_bearer_token_is_checked_as_the_listener_checks_it()
    {
        await using var site = await Site.StartAsync(new()
        {
            SecurityProtocol = SecurityProtocol.SaslPlaintext,
            Users = [Alice],
            Configuration = new Dictionary<string, string>
            {
                ["sasl.enabled.mechanisms"] = "PLAIN,OAUTHBEARER",
                ["listener.name.sasl_plaintext.oauthbearer.sasl.jaas.config"] =
                    "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required unsecuredValidatorPrincipalClaimName=sub;",
            },
        });
        await site.Http.AskAsync(site.Url, Register, 200, Schema, Token(3600));
        await site.Http.AskAsync(site.Url, RegisterOther, 40301, Schema, Token(3600));
        await site.Http.AskAsync(site.Url, Register, 40101, Schema, Token(-3600));

        (string, string) Token(int secondsLeft)
        {
            long expiry = site.Cluster.Time.GetUtcNow().ToUnixTimeSeconds() + secondsLeft;
            string claims = $$"""{"sub":"alice","iat":{{expiry - 7200}},"exp":{{expiry}}}""";
            return ("Authorization", $"Bearer {Base64Url.EncodeToString("""{"alg":"none"}"""u8)}.{Base64Url.EncodeToString(Encoding.UTF8.GetBytes(claims))}.");
        }
    }

    [Fact]
    public async Task A_client_certificate_counts_if_the_listener_trusts_it()
    {
        await using var site = await Site.StartAsync(new() { SecurityProtocol = SecurityProtocol.Ssl, Users = [Alice] }, "https://127.0.0.1:0");
        var properties = site.Cluster.ClientProperties("alice");
        using var trusted = ClientWith(X509Certificate2.CreateFromPem(properties["ssl.certificate.pem"], properties["ssl.key.pem"]));
        await trusted.AskAsync(site.Url, Register, 200, Schema);
        await trusted.AskAsync(site.Url, RegisterOther, 40301, Schema);

        using var key = ECDsa.Create();
        var now = TimeProvider.System.GetUtcNow();
        using var selfSigned = ClientWith(new CertificateRequest("CN=admin", key, HashAlgorithmName.SHA256).CreateSelfSigned(now.AddDays(-1), now.AddDays(1)));
        await selfSigned.AskAsync(site.Url, "GET /subjects", 40101);
        var withPassword = await site.Http.AskAsync(site.Url, "GET /subjects", 40101, null, Basic("admin", "admin-secret"));
        Assert.Contains("client certificate", (string?)withPassword["message"]);

        // Windows does not use a key that exists only in memory.
        static HttpClient ClientWith(X509Certificate2 certificate) => new(new HttpClientHandler
        {
            UseProxy = false,
            ClientCertificates = { X509CertificateLoader.LoadPkcs12(certificate.Export(X509ContentType.Pkcs12), null) },
            ServerCertificateCustomValidationCallback = (_, server, _, _) => server?.Subject == "CN=broker",
        });
    }
}
