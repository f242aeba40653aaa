using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Tls;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Errors;
using Barnabas.Client.Security;
using Barnabas.Network.Serving;
using Barnabas.Testing;
using Barnabas.Testing.Security;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Tests.Listeners;

/// <summary>Certificates that a node can read, but that the system's TLS library refuses to serve.</summary>
public sealed class UnusableCertificateTests : IDisposable
{
    private const string Host = "127.0.0.1";
    private const string KeyStore = "ssl.keystore.location";

    private readonly StoreFiles _files = new();
    private readonly LogLines _log = new() { Lowest = LogLevel.Error };
    private readonly X509Certificate2 _sound;
    private readonly Dictionary<string, string> _properties;

    public UnusableCertificateTests()
    {
        _sound = _files.Authority.Issue("broker", Host);
        _properties = new()
        {
            ["listeners"] = $"PLAINTEXT://{Host}:0,SSL://{Host}:0",
            [KeyStore] = _files.Write("broker.pem", _sound),
            ["ssl.truststore.location"] = _files.Trust,
        };
    }

    private X509Certificate2 Weak
    {
        get
        {
            Assert.SkipUnless(OperatingSystem.IsLinux(), Sha1Certificates.OtherSystems);
            return _sound.SignedWithSha1(_files.Authority.Certificate);
        }
    }

    public void Dispose() => _files.Dispose();

    [Fact]
    [Slow]
    public async Task Node_starts_and_names_the_file_and_serves_the_replacement_but_does_not_go_back()
    {
        string path = _files.Write("broker.pem", Weak);
        await using KafkaCluster kafka = await KafkaCluster.StartAsync(
            new KafkaClusterOptions { Configuration = _properties, InMemoryDisk = true, Logging = _log });

        Assert.Matches(
            @"Listener SSL fails every TLS handshake\..*broker\.pem \(.*md too weak\)\. Replace it .*SHA-256",
            Assert.Single(_log.Texts));
        await Assert.ThrowsAsync<KafkaAuthenticationException>(ConnectAsync);

        await ReloadAsync(_sound);
        await ConnectAsync();

        Assert.Contains("md too weak", (await Assert.ThrowsAsync<KafkaException>(() => ReloadAsync(Weak))).Message);
        await ConnectAsync();

        async Task ConnectAsync()
        {
            await using var admin = new AdminClient(new AdminOptions
            {
                BootstrapServers = $"{Host}:{kafka.Broker.Listeners[1].Port}",
                SecurityProtocol = SecurityProtocol.Ssl,
                Tls = new TlsOptions { TrustStoreLocation = _files.Trust },
                Logging = new LogLines(),
            });
            Assert.Empty(await admin.ListTopicsAsync());
        }

        async Task ReloadAsync(X509Certificate2 certificate)
        {
            _files.Write("broker.pem", certificate);
            var changes = new Dictionary<ConfigResource, IReadOnlyCollection<ConfigAlteration>>
            {
                [ConfigResource.Broker(1)] = [ConfigAlteration.Set($"listener.name.ssl.{KeyStore}", path)],
            };
            (await kafka.Admin.IncrementalAlterConfigsAsync(changes)).EnsureSuccess();
        }
    }

    [Fact]
    public void Watched_file_does_not_replace_a_working_certificate()
    {
        NodeTls tls = Start();

        Renew(tls, Weak);

        Assert.Equal(_sound, tls.Of("SSL").Identity!.Certificate);
        Assert.Matches("keeps its previous certificates.*md too weak.*SHA-256", Assert.Single(_log.Texts));
    }

    [Fact]
    public void Each_reload_of_an_unusable_certificate_is_an_error()
    {
        _files.Write("broker.pem", Weak);

        Renew(Start(), Weak);

        Assert.Equal(2, _log.Texts.Count);
        Assert.All(_log.Texts, static text => Assert.Contains("fails every TLS handshake", text));
    }

    [Fact]
    public void Nodes_may_replace_an_unusable_certificate_with_one_from_a_new_authority()
    {
        _properties["inter.broker.listener.name"] = "SSL";
        _properties["controller.quorum.voters"] = $"1@{Host}:1,2@{Host}:2";
        _files.Write("broker.pem", Weak);
        NodeTls tls = Start();
        var authority = new TestAuthority("CN=new");
        _files.Write("ca.pem", authority.Certificate.ExportCertificatePem());

        Renew(tls, authority.Issue("broker", Host));

        Assert.Null(tls.Of("SSL").WhyUnusable);
    }

    [Fact]
    public void Weak_intermediate_is_found_and_a_weak_root_does_no_harm()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), Sha1Certificates.OtherSystems);
        X509Certificate2 root = _files.Authority.Certificate;
        var team = new TestAuthority("CN=team", _files.Authority);

        Assert.Contains("md too weak", WhyUnusable(team.Issue("broker", Host), team.Certificate.SignedWithSha1(root)));
        Assert.Null(WhyUnusable(_sound, root.SignedWithSha1(root)));

        string? WhyUnusable(X509Certificate2 own, X509Certificate2 issuer)
        {
            _files.Write("broker.pem", TestAuthority.PemOf(own) + issuer.ExportCertificatePem());
            return Start().Of("SSL").WhyUnusable;
        }
    }

    [Theory]
    [InlineData(512, true)]
    [InlineData(2048, false)]
    [Slow]
    public void Short_key_is_found(int bits, bool isRefused)
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "Only OpenSSL is known to refuse short keys.");
        using var key = RSA.Create(bits);
        var request = new CertificateRequest("CN=broker", key, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        using X509Certificate2 own = request.CreateSelfSigned(_sound.NotBefore, _sound.NotAfter);
        _files.Write("broker.pem", $"{key.ExportPkcs8PrivateKeyPem()}\n{own.ExportCertificatePem()}");

        Assert.Equal(isRefused, Start().Of("SSL").WhyUnusable?.Contains("key too small") ?? false);
    }

    [Theory]
    [InlineData("ssl.client.auth", "required")]
    [InlineData("ssl.client.auth", "requested")]
    [InlineData("ssl.enabled.protocols", "TLSv1.2")]
    [InlineData("ssl.enabled.protocols", "TLSv1.3")]
    [InlineData("ssl.cipher.suites", "TLS_CHACHA20_POLY1305_SHA256")]
    [InlineData("ssl.cipher.suites", "TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA")]
    public void Only_the_certificate_decides_whatever_the_listener_restricts(string key, string value)
    {
        Assert.SkipWhen(key == "ssl.cipher.suites" && OperatingSystem.IsWindows(), "Windows chooses the suites.");
        Tls13.Require(when: value is "TLSv1.3" or "TLS_CHACHA20_POLY1305_SHA256");
        _properties[key] = value;
        Start();
        Assert.Empty(_log.Texts);

        _files.Write("broker.pem", Weak);
        Start();
        Assert.Contains("md too weak", Assert.Single(_log.Texts));
    }

    [Fact]
    public void Certificate_is_not_blamed_for_a_trial_that_any_other_would_fail()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "Windows chooses the suites.");
        _properties["ssl.cipher.suites"] = "TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384";

        Assert.Null(Start().Of("SSL").WhyUnusable);
    }

    private NodeTls Start()
    {
        _properties["node.id"] = "1";
        var tls = new NodeTls(new CurrentConfiguration(BrokerConfiguration.Parse(_properties)), _log);
        tls.Of("SSL");
        return tls;
    }

    private void Renew(NodeTls tls, X509Certificate2 certificate)
    {
        _files.Write("broker.pem", certificate);
        tls.ReloadChangedFiles();
        tls.ReloadChangedFiles();
    }
}
