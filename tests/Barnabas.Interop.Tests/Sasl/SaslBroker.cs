using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Security;
using Barnabas.Interop.Tests.Brokers;

namespace Barnabas.Interop.Tests.Sasl;

/// <summary>
/// A broker on which alice can log in with every mechanism, over SASL_PLAINTEXT and SASL_SSL. Both take unsigned OAuth tokens; a third listener takes
/// those of an identity provider.
/// </summary>
public abstract class SaslBroker(BrokerKind kind, bool isExecutable = false) : IAsyncLifetime
{
    public const string Password = "hunter2";
    public const string Plain = "org.apache.kafka.common.security.plain.PlainLoginModule required";
    public const string Scram = "org.apache.kafka.common.security.scram.ScramLoginModule required";
    public const string OAuth = "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required";
    public const string Kerberos = "com.sun.security.auth.module.Krb5LoginModule required";
    public const int SessionMs = 600_000;

    private readonly Dictionary<string, int> _ports = new() { ["SASL_PLAINTEXT"] = Ports.Next(), ["SASL_SSL"] = Ports.Next(), ["OIDC"] = Ports.Next(), ["BRIEF"] = Ports.Next() };

    public static string[] Protocols { get; } = ["SASL_PLAINTEXT", "SASL_SSL"];

    /// <summary>Those that need no KDC.</summary>
    public static string[] Mechanisms { get; } = ["PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512", "OAUTHBEARER"];

    public static string[] Enabled { get; } = KeyDistributionCenter.IsInstalled ? [.. Mechanisms, "GSSAPI"] : Mechanisms;

    public TargetBroker Node { get; } = new(kind) { IsExecutable = isExecutable };

    public string CertificateFile => $"{Node.Directory}/certificate.pem";

    internal IdentityProvider Provider { get; } = new();

    internal KeyDistributionCenter Kdc => field ??= new(Node.Directory);

    public static void RequireKerberos() => Assert.SkipUnless(KeyDistributionCenter.IsInstalled, "There is no KDC (Debian: krb5-kdc, krb5-admin-server, libsasl2-modules-gssapi-mit).");

    public int PortOf(string listener) => _ports[listener];

    public string AddressOf(string listener) => $"localhost:{_ports[listener]}";

    /// <summary>Alice's properties for a Java client.</summary>
    public Dictionary<string, string> JavaProperties(string protocol, string mechanism) => new()
    {
        ["bootstrap.servers"] = AddressOf(protocol),
        ["security.protocol"] = protocol,
        ["ssl.truststore.type"] = "PEM",
        ["ssl.truststore.location"] = CertificateFile,
        ["sasl.mechanism"] = mechanism,
        ["sasl.kerberos.service.name"] = "kafka",
        ["sasl.jaas.config"] = mechanism switch
        {
            "OAUTHBEARER" => $"{OAuth} unsecuredLoginStringClaim_sub=\"alice\" unsecuredLoginExtension_trace=\"1\";",
            "GSSAPI" => $"{Kerberos} useKeyTab=true storeKey=true keyTab=\"{Kdc.UserKeytab}\" principal=\"alice@{KeyDistributionCenter.Realm}\";",
            _ => $"{(mechanism == "PLAIN" ? Plain : Scram)} username=\"alice\" password=\"{Password}\";",
        },
    };

    /// <summary>Alice's properties for a Java client that gets signed tokens from the identity provider.</summary>
    public Dictionary<string, string> JavaPropertiesOfProvider() => new(JavaProperties("SASL_PLAINTEXT", "OAUTHBEARER"))
    {
        ["bootstrap.servers"] = AddressOf("OIDC"),
        ["sasl.login.callback.handler.class"] = "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginCallbackHandler",
        ["sasl.oauthbearer.token.endpoint.url"] = Provider.TokenUrl,
        ["sasl.jaas.config"] = $"{OAuth} clientId=\"alice\" clientSecret=\"{IdentityProvider.Secret}\";",
    };

    /// <summary>Alice's properties for librdkafka.</summary>
    public Dictionary<string, string> LibrdkafkaProperties(string protocol, string mechanism)
    {
        Dictionary<string, string> credentials = mechanism switch
        {
            "OAUTHBEARER" => new() { ["enable.sasl.oauthbearer.unsecure.jwt"] = "true", ["sasl.oauthbearer.config"] = "principal=alice scope=read,write" },
            "GSSAPI" => new() { ["sasl.kerberos.principal"] = "alice", ["sasl.kerberos.min.time.before.relogin"] = "0" },
            _ => new() { ["sasl.username"] = "alice", ["sasl.password"] = Password },
        };
        return new(credentials)
        {
            ["bootstrap.servers"] = AddressOf(protocol),
            ["broker.address.family"] = "v4",
            ["security.protocol"] = protocol,
            ["ssl.ca.location"] = CertificateFile,
            ["sasl.mechanisms"] = mechanism,
        };
    }

    public string FileOf(Dictionary<string, string> properties)
    {
        string path = $"{Node.Directory}/{Guid.NewGuid()}.properties";
        File.WriteAllLines(path, properties.Select(static pair => $"{pair.Key}={pair.Value}"));
        return path;
    }

    public async Task<string> CreateTopicAsync()
    {
        string topic = BrokerFixture.NewTopicName("sasl");
        await TopicAdmin.CreateAsync(Node.Port, topic, 1);
        await using AdminClient admin = new(new() { BootstrapServers = Node.Bootstrap });
        await Poll.UntilAsync("the broker knows the topic", TimeSpan.FromMinutes(1), async () => (await admin.ListTopicsAsync()).Any(listed => listed.Name == topic));
        return topic;
    }

    public async ValueTask InitializeAsync()
    {
        // The tests skip themselves if Apache Kafka is missing.
        if (kind != BrokerKind.Barnabas && ApacheKafka.MissingBecause("4.3") is not null)
        {
            return;
        }

        if (KeyDistributionCenter.IsInstalled)
        {
            await Kdc.StartAsync();
            Node.JavaFlags.Add($"-Djava.security.krb5.conf={Kdc.Configuration}");
        }

        Configure();
        await Node.StartAsync();
        await using AdminClient admin = new(new() { BootstrapServers = Node.Bootstrap });
        (await admin.AlterUserScramCredentialsAsync([ScramAlteration.Upsert("alice", ScramMechanism.Sha256, Password)])).EnsureSuccess();
        (await admin.AlterUserScramCredentialsAsync([ScramAlteration.Upsert("alice", ScramMechanism.Sha512, Password)])).EnsureSuccess();
        // A broker that knows a later topic has the credentials too.
        await CreateTopicAsync();
    }

    public async ValueTask DisposeAsync()
    {
        Provider.Dispose();
        Kdc.Dispose();
        await Node.DisposeAsync();
        Assert.DoesNotContain(Password, Node.Log);
        GC.SuppressFinalize(this);
    }

    private void Configure()
    {
        string listeners = $"PLAINTEXT://{Node.Bootstrap},{string.Join(',', _ports.Keys.Select(name => $"{name}://{AddressOf(name)}"))}";
        Node.Set("advertised.listeners", listeners);
        Node.Set("listeners", $"{listeners.Replace("localhost", "127.0.0.1")},CONTROLLER://127.0.0.1:{Node.ControllerPort}");
        Node.Set("listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT,SASL_SSL:SASL_SSL,OIDC:SASL_PLAINTEXT,BRIEF:SASL_PLAINTEXT");
        Node.Set("num.network.threads", "1");
        Node.Set("ssl.keystore.type", "PEM");
        Node.Set("ssl.keystore.location", WriteKeyStore());
        Node.Set("sasl.enabled.mechanisms", string.Join(',', Enabled));
        Node.Set("sasl.kerberos.service.name", "kafka");
        Node.Set("sasl.kerberos.principal.to.local.rules", "RULE:[1:$1](alice)");
        Node.Set("delegation.token.secret.key", Password);
        Node.Set("connections.max.reauth.ms", $"{SessionMs}");
        Node.Set("listener.name.brief.scram-sha-256.connections.max.reauth.ms", "2000");
        foreach (string prefix in _ports.Keys.Select(static name => $"listener.name.{name.ToLowerInvariant()}"))
        {
            Node.Set($"{prefix}.plain.sasl.jaas.config", $"{Plain} user_alice=\"{Password}\" user_bob=\"{Password}\";");
            Node.Set($"{prefix}.scram-sha-256.sasl.jaas.config", $"{Scram};");
            Node.Set($"{prefix}.scram-sha-512.sasl.jaas.config", $"{Scram};");
            Node.Set($"{prefix}.oauthbearer.sasl.jaas.config", $"{OAuth} unsecuredLoginStringClaim_sub=\"broker\";");
            Node.Set($"{prefix}.gssapi.sasl.jaas.config", $"{Kerberos} isInitiator=false useKeyTab=true storeKey=true keyTab=\"{Kdc.BrokerKeytab}\" principal=\"kafka/localhost@{KeyDistributionCenter.Realm}\";");
        }

        Node.JavaFlags.Add($"-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls={Provider.KeysUrl}");
        Node.Set("listener.name.oidc.oauthbearer.sasl.server.callback.handler.class", "org.apache.kafka.common.security.oauthbearer.OAuthBearerValidatorCallbackHandler");
        Node.Set("listener.name.oidc.sasl.oauthbearer.jwks.endpoint.url", Provider.KeysUrl);
        Node.Set("sasl.oauthbearer.expected.issuer", IdentityProvider.Issuer);
        Node.Set("sasl.oauthbearer.expected.audience", IdentityProvider.Audience);
    }

    private string WriteKeyStore()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        SubjectAlternativeNameBuilder names = new();
        names.AddDnsName("localhost");
        CertificateRequest request = new("CN=localhost", key, HashAlgorithmName.SHA256) { CertificateExtensions = { names.Build() } };
        using X509Certificate2 certificate = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddYears(1));
        string store = $"{Node.Directory}/store.pem";
        File.WriteAllText(CertificateFile, certificate.ExportCertificatePem());
        File.WriteAllLines(store, [key.ExportPkcs8PrivateKeyPem(), certificate.ExportCertificatePem()]);
        return store;
    }

    public sealed class Ours() : SaslBroker(BrokerKind.Barnabas);

    public sealed class OurExecutable() : SaslBroker(BrokerKind.Barnabas, isExecutable: true);

    public sealed class Apache() : SaslBroker(BrokerKind.Apache);
}
