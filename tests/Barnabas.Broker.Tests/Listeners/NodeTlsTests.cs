using System.Net.Security;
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
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Broker.Tests.Listeners;

public sealed class NodeTlsTests : IDisposable
{
    private const string Host = "127.0.0.1", Own = "listener.name.ssl.", KeyStore = "ssl.keystore.location", FileProvider = "org.apache.kafka.common.config.provider.FileConfigProvider";

    private readonly StoreFiles _files = new();
    private readonly X509Certificate2 _first;
    private readonly Dictionary<string, string> _properties;

    public NodeTlsTests()
    {
        _first = _files.Authority.Issue("broker", Host, "old.test");
        _properties = new()
        {
            ["listeners"] = $"PLAINTEXT://{Host}:0,SSL://{Host}:0",
            [KeyStore] = _files.Write("broker.pem", _first),
            ["ssl.truststore.location"] = _files.Trust,
            ["config.providers"] = "file",
            ["config.providers.file.class"] = FileProvider,
        };
    }

    public void Dispose() => _files.Dispose();

    [Fact]
    public async Task File_is_read_again_whenever_its_key_is_set_and_open_connections_stay()
    {
        await using KafkaCluster kafka = await StartAsync();
        await using var pinned = Connect(kafka, new() { TrustedCertificates = [_first] });
        await pinned.ListTopicsAsync();
        for (int i = 0; i < 2; i++)
        {
            X509Certificate2 renewed = _files.Authority.Issue("broker", Host, "old.test", "new.test");
            await SetAsync(kafka, (KeyStore, _files.Write("broker.pem", renewed)));
            Assert.Equal(renewed.Thumbprint, await ShownAsync(kafka));
        }

        Assert.Empty(await pinned.ListTopicsAsync());
    }

    [Theory]
    [InlineData("other", "old.test", "ssl.allow.dn.changes")]
    [InlineData("broker", "new.test", "ssl.allow.san.changes")]
    public async Task Other_names_are_refused_unless_allowed(string subject, string host, string key)
    {
        X509Certificate2 next = _files.Authority.Issue(subject, Host, host);
        string path = _files.Write("next.pem", next);
        await using KafkaCluster strict = await StartAsync();
        Assert.Contains(key, (await Assert.ThrowsAnyAsync<KafkaException>(() => SetAsync(strict, (KeyStore, path)))).Message);
        Assert.Equal(_first.Thumbprint, await ShownAsync(strict));

        _properties[key] = "true";
        await using KafkaCluster lenient = await StartAsync();
        await SetAsync(lenient, (KeyStore, path));
        Assert.Equal(next.Thumbprint, await ShownAsync(lenient));
    }

    [Fact]
    public async Task Dynamic_store_with_a_provided_password_outlives_the_old_file_and_shows_no_secret()
    {
        X509Certificate2 next = _files.Authority.Issue("broker", Host, "old.test");
        await File.WriteAllBytesAsync(_files.PathOf("next.p12"), next.Export(X509ContentType.Pkcs12, "hunter2"));
        string reference = $"${{file:{_files.Write("secrets", "store=hunter2")}:store}}";
        await using KafkaCluster kafka = await StartAsync();
        await SetAsync(kafka, (KeyStore, _files.PathOf("next.p12")), ("ssl.keystore.password", reference), ("ssl.secure.random.implementation", reference));
        File.Delete(_properties[KeyStore]);
        await kafka.RestartAsync();

        Assert.Equal(next.Thumbprint, await ShownAsync(kafka));
        await using var admin = kafka.CreateAdmin();
        var entries = (await admin.DescribeConfigsAsync([ConfigResource.Broker(1)], new() { IncludeSynonyms = true })).EnsureSuccess().Values.Single().Entries;
        Assert.True(entries[Own + "ssl.keystore.password"].IsSensitive);
        Assert.DoesNotContain("hunter2", entries.Values.SelectMany(static entry => entry.Synonyms.Select(static synonym => synonym.Value).Append(entry.Value)));
    }

    [Fact]
    public async Task Dynamic_secret_that_is_gone_does_not_fall_back_to_other_trust()
    {
        _properties.Remove("ssl.truststore.location");
        string secrets = _files.Write("secrets", "ca=" + _files.Authority.Certificate.ExportCertificatePem().ReplaceLineEndings(""));
        await using KafkaCluster kafka = await StartAsync();
        await SetAsync(kafka, ("ssl.truststore.certificates", $"${{file:{secrets}:ca}}"));
        File.Delete(secrets);
        Assert.Contains("ssl.truststore.certificates", (await Assert.ThrowsAsync<ConfigurationException>(() => kafka.RestartAsync())).Message);
    }

    [Fact]
    public void Missing_secret_matters_only_if_it_is_needed()
    {
        _properties["node.id"] = "1";
        _properties["ssl.key.password"] = _properties["plug.in.password"] = $"${{file:{_files.PathOf("absent")}:key}}";
        Assert.StartsWith("ssl.key.password refers to", Assert.Throws<ConfigurationException>(() => BrokerConfiguration.Parse(_properties)).Message);
        (_properties["listeners"], _properties["security.protocol"]) = ($"PLAINTEXT://{Host}:0", "PLAINTEXT");
        Assert.Empty(BrokerConfiguration.Parse(_properties).Errors);
        Assert.Empty(AdminOptions.FromProperties(_properties).ToProperties());
    }

    [Fact]
    [Slow]
    public async Task Client_takes_up_its_renewed_certificate()
    {
        _properties["ssl.client.auth"] = $"${{file:{_files.Write("secrets", "auth=required")}:auth}}";
        await using KafkaCluster kafka = await StartAsync();
        string path = _files.Write("alice.pem", TestAuthority.Create(new("CN=alice"), _files.Authority.Certificate, (-2, -1)));
        await using var alice = Connect(kafka, new() { CaLocation = _files.Trust, KeyStoreLocation = path });
        Assert.Contains($"{KeyStore}={path}, which expired", (await Assert.ThrowsAsync<KafkaAuthenticationException>(() => alice.ListTopicsAsync())).Message);

        _files.Write("alice.pem", _files.Authority.Issue("alice"));
        await kafka.UntilAsync(async _ => await Record.ExceptionAsync(() => alice.ListTopicsAsync()) is null, "alice is let in");
    }

    [Fact]
    public void Options_of_a_client_take_provided_secrets_and_print_none()
    {
        var options = AdminOptions.FromProperties(new Dictionary<string, string>
        {
            ["bootstrap.servers"] = $"{Host}:1",
            ["SecurityProtocol"] = "Ssl",
            ["SslKeyPem"] = "hunter1",
            ["ssl.key.password"] = $"${{file:{_files.Write("secrets", "key=hunter2")}:key}}",
            ["config.providers"] = "file",
            ["config.providers.file.class"] = FileProvider,
        });
        Assert.Equal(new TlsOptions { KeyPem = "hunter1", KeyPassword = "hunter2" }, options.Tls);
        Assert.DoesNotContain("hunter", $"{options} {options.Tls} {Assert.Throws<ClientConfigurationException>(() => new AdminClient(options))}");
        Assert.Contains("SecurityProtocol is Plaintext", Assert.Throws<ClientConfigurationException>(() => new AdminClient(options with { SecurityProtocol = SecurityProtocol.Plaintext })).Message);
    }

    [Fact]
    public async Task Listener_without_a_certificate_keeps_the_broker_from_starting()
    {
        _properties.Remove(KeyStore);
        Assert.StartsWith("Listener SSL has TLS, but no certificate", (await Assert.ThrowsAsync<ConfigurationException>(StartAsync)).Message);
    }

    [Theory]
    [InlineData("security.providers", "com.example.Creator")]
    [InlineData("ssl.provider", "BCJSSE")]
    [InlineData("ssl.trustmanager.algorithm", "Spiffe")]
    public async Task Tls_of_a_java_provider_stops_a_broker_and_a_client(string key, string value)
    {
        _properties[key] = value;
        Assert.StartsWith(key, (await Assert.ThrowsAsync<ConfigurationException>(StartAsync)).Message);
        Assert.StartsWith(key, Assert.Throws<ClientConfigurationException>(() => AdminOptions.FromProperties([new("bootstrap.servers", $"{Host}:1"), new(key, value)])).Message);
    }

    [Fact]
    public async Task Empty_list_of_versions_means_the_default()
    {
        _properties["ssl.enabled.protocols"] = "";
        await using KafkaCluster kafka = await StartAsync();
        Assert.NotNull(await ShownAsync(kafka));
    }

    [Fact]
    public void Brokers_must_accept_each_other_at_the_start_and_across_a_change()
    {
        (_properties["node.id"], _properties["inter.broker.listener.name"], _properties["controller.quorum.voters"]) = ("1", "SSL", $"1@{Host}:1,2@{Host}:2");
        var current = new CurrentConfiguration(BrokerConfiguration.Parse(_properties));
        new NodeTls(current, NullLogger.Instance).Of("SSL");
        var other = new TestAuthority("CN=other");
        Dictionary<string, string> change = new() { [Own + "ssl.truststore.location"] = _files.Write("both.pem", File.ReadAllText(_files.Trust) + other.Certificate.ExportCertificatePem()) };
        Assert.Null(current.ErrorOf(current.Value.WithDynamic(new Dictionary<string, string>(), change)));

        change[Own + KeyStore] = _properties[KeyStore] = _files.Write("next.pem", other.Issue("broker", Host, "old.test"));
        Assert.StartsWith("Nodes would refuse each other", current.ErrorOf(current.Value.WithDynamic(new Dictionary<string, string>(), change)));
        Assert.Contains("CN=other", Assert.Throws<ConfigurationException>(() => new NodeTls(new(BrokerConfiguration.Parse(_properties)), NullLogger.Instance).Of("SSL")).Message);
    }

    [Theory]
    [InlineData("advertised.listeners", "PLAINTEXT://kafka.test:1,SSL://kafka.test:2", "is not for kafka.test")]
    [InlineData("listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,SSL:SASL_SSL", "set listener.name.ssl.ssl.client.auth")]
    [InlineData("ssl.truststore.location", "", "any public authority")]
    public void Likely_mistake_is_warned_of(string key, string value, string warning)
    {
        (_properties["node.id"], _properties["ssl.client.auth"], _properties[key]) = ("1", "required", value);
        Assert.Contains(warning, Assert.Single(new ListenerTls(BrokerConfiguration.Parse(_properties), "SSL").Warnings()));
    }

    [Fact]
    public void Stores_of_a_listener_that_only_the_file_has_are_still_checked()
    {
        _properties["node.id"] = "1";
        var current = new CurrentConfiguration(BrokerConfiguration.Parse(_properties));
        new NodeTls(current, NullLogger.Instance).Of("SSL");
        Dictionary<string, string> change = new()
        {
            ["listeners"] = $"PLAINTEXT://{Host}:0",
            [Own + KeyStore] = _files.Write("next.pem", _files.Authority.Issue("other", Host, "old.test")),
        };

        Assert.Contains("different subject", current.ErrorOf(current.Value.WithDynamic(new Dictionary<string, string>(), change)));
    }

    private static AdminClient Connect(KafkaCluster kafka, TlsOptions tls) =>
        new(new AdminOptions { BootstrapServers = $"{Host}:{kafka.Broker.Listeners[1].Port}", SecurityProtocol = SecurityProtocol.Ssl, Tls = tls, Logging = NullLoggerFactory.Instance });

    private static async Task SetAsync(KafkaCluster kafka, params (string Key, string Value)[] values) =>
        (await kafka.Admin.IncrementalAlterConfigsAsync(new Dictionary<ConfigResource, IReadOnlyCollection<ConfigAlteration>>
        {
            [ConfigResource.Broker(1)] = [.. values.Select(static value => ConfigAlteration.Set(Own + value.Key, value.Value))],
        })).EnsureSuccess();

    private Task<KafkaCluster> StartAsync() => KafkaCluster.StartAsync(new KafkaClusterOptions { Configuration = _properties, InMemoryDisk = true });

    private async Task<string?> ShownAsync(KafkaCluster kafka)
    {
        string? shown = null;
        await using var admin = Connect(kafka, new()
        {
            TrustStoreLocation = _files.Trust,
            CertificateValidation = (_, certificate, _, errors) => (shown = certificate?.GetCertHashString()) is not null && errors == SslPolicyErrors.None,
        });
        await admin.ListTopicsAsync();
        return shown;
    }
}
