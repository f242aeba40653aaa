using Barnabas.Interop.Tests.Brokers;

namespace Barnabas.Interop.Tests.Tls;

/// <summary>
/// Stores made by openssl and keytool, and a broker of each kind with the same settings, started by the first test that needs it. Over TLS only Alice may do
/// anything, so both kinds have to spell her subject alike.
/// </summary>
public sealed class TlsBrokers : IAsyncDisposable
{
    private readonly TemporaryDirectory _stores = new();
    private readonly Dictionary<(BrokerKind Kind, bool IsExecutable), (TargetBroker Broker, string Address)> _brokers = [];

    public string Stores => _stores.Path;

    /// <summary>The file of a Java client.</summary>
    public string Properties => $"{Stores}/alice.properties";

    public Dictionary<string, string> Librdkafka => new()
    {
        ["security.protocol"] = "ssl",
        ["ssl.ca.location"] = $"{Stores}/ca.crt",
        ["ssl.certificate.location"] = $"{Stores}/alice.crt",
        ["ssl.key.location"] = $"{Stores}/alice.key",
    };

    /// <summary>The logs of those of our brokers that have started.</summary>
    public string OurLogs => string.Join('\n', _brokers.Where(static pair => pair.Key.Kind == BrokerKind.Barnabas).Select(static pair => pair.Value.Broker.Log));

    public async Task MakeStoresAsync()
    {
        Assert.SkipUnless(Tool.OnPath("keytool") && Tool.OnPath("openssl"), "keytool or openssl is not installed (Debian: openjdk-17-jre-headless, openssl).");
        if (!File.Exists(Properties))
        {
            (await Tool.RunAsync("sh", [Path.Combine(Repository.Root, "tests", "Barnabas.Interop.Tests", "Scripts", "make_stores.sh"), Stores])).Succeeded();
        }
    }

    /// <summary>Returns the address of the SSL listener.</summary>
    public async Task<string> AddressAsync(BrokerKind kind = BrokerKind.Barnabas, bool isExecutable = false)
    {
        if (_brokers.TryGetValue((kind, isExecutable), out var running))
        {
            return running.Address;
        }

        await MakeStoresAsync();
        string address = $"127.0.0.1:{Ports.Next()}";
        var broker = new TargetBroker(
            kind,
            ("listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SSL:SSL"),
            ("config.providers", "file"),
            ("config.providers.file.class", "org.apache.kafka.common.config.provider.FileConfigProvider"),
            ("ssl.keystore.location", $"{Stores}/broker.jks"),
            ("ssl.keystore.password", $"${{file:{Stores}/secrets.properties:store}}"),
            ("ssl.key.password", "key-secret"),
            ("ssl.truststore.location", $"{Stores}/trust.jks"),
            ("ssl.client.auth", "required"),
            ("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"),
            ("super.users", @"User:ANONYMOUS;User:1.2.840.113549.1.9.1=#16056140622e63,CN=alice,O=Shop\\, Inc.,C=DE"),
            ("offsets.topic.num.partitions", "1"))
        {
            IsExecutable = isExecutable,
        };
        broker.Set("listeners", $"SSL://{address},PLAINTEXT://{broker.Bootstrap},CONTROLLER://127.0.0.1:{broker.ControllerPort}");
        broker.Set("advertised.listeners", $"SSL://{address},PLAINTEXT://{broker.Bootstrap}");
        try
        {
            await broker.StartAsync();
        }
        catch
        {
            await broker.DisposeAsync();
            throw;
        }

        _brokers[(kind, isExecutable)] = (broker, address);
        return address;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var (broker, _) in _brokers.Values)
        {
            await broker.DisposeAsync();
        }

        _stores.Dispose();
    }
}
