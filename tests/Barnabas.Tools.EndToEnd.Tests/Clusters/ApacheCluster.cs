using Barnabas.Tools.Tests.Running;

namespace Barnabas.Tools.EndToEnd.Tests.Clusters;

/// <summary>
/// A broker of Apache Kafka in a process of its own; not started if Apache Kafka is missing. Our tool formats its directory, as a quorum that keeps its
/// voters in its log, with the SCRAM credential of a user.
/// </summary>
public sealed class ApacheCluster : IAsyncLifetime
{
    public const string ClusterId = "tUhPDcXgTYqq51kyxS8Cjg";

    /// <summary>The user who has a SCRAM credential from the beginning.</summary>
    public const string User = "carol";

    private const string ScramModule = "org.apache.kafka.common.security.scram.ScramLoginModule";

    private readonly List<BrokerProcess> _nodes = [];
    private readonly int _saslPort = Ports.Next();

    public string Version { get; init; } = "4.3";

    public string BootstrapServers => First.Bootstrap;

    public string BootstrapControllers => $"127.0.0.1:{First.ControllerPort}";

    /// <summary>Skips the test if Apache Kafka is missing.</summary>
    private BrokerProcess First
    {
        get
        {
            ApacheKafka.Require(Version);
            return _nodes[0];
        }
    }

    /// <summary>The flags with which a tool logs in as <see cref="User"/>.</summary>
    public string LogIn()
    {
        string file = Path.Combine(First.Directory, "client.properties");
        File.WriteAllLines(file, ["security.protocol=SASL_PLAINTEXT", "sasl.mechanism=SCRAM-SHA-512", $"sasl.jaas.config={ScramModule} required username={User} password=secret;"]);
        return $"--bootstrap-server 127.0.0.1:{_saslPort} --command-config {file}";
    }

    public async ValueTask InitializeAsync()
    {
        if (ApacheKafka.MissingBecause(Version) is null)
        {
            await StartAsync(1, _saslPort, "--standalone", "--add-scram", $"SCRAM-SHA-512=[name={User},password=secret,iterations=5000]");
        }
    }

    /// <summary>Starts another node, which is not a voter.</summary>
    /// <returns>Its configuration file.</returns>
    public Task<string> StartObserverAsync(int id) => StartAsync(id, Ports.Next(), "--no-initial-controllers");

    public async ValueTask DisposeAsync()
    {
        foreach (BrokerProcess node in _nodes)
        {
            await node.DisposeAsync();
        }
    }

    private async Task<string> StartAsync(int id, int saslPort, params string[] formatFlags)
    {
        BrokerProcess node = new(
            Version == "4.4" ? BrokerKind.Apache44 : BrokerKind.Apache,
            null,
            ("node.id", $"{id}"),
            ("listener.security.protocol.map", "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL:SASL_PLAINTEXT"),
            ("sasl.enabled.mechanisms", "SCRAM-SHA-512"),
            ("listener.name.sasl.scram-sha-512.sasl.jaas.config", $"{ScramModule} required;"),
            ("delegation.token.secret.key", "for tests"),
            ("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"),
            ("super.users", $"User:ANONYMOUS;User:{User}"),
            ("offsets.topic.num.partitions", "1"));
        _nodes.Add(node);
        node.Set("listeners", $"PLAINTEXT://{node.Bootstrap},CONTROLLER://127.0.0.1:{node.ControllerPort},SASL://127.0.0.1:{saslPort}");
        node.Unset("advertised.listeners");
        node.Set("controller.quorum.bootstrap.servers", BootstrapControllers);
        node.Unset("controller.quorum.voters");
        string config = node.WriteConfiguration();
        (await OurTool.RunAsync("storage", ["format", "-c", config, "-t", ClusterId, .. formatFlags])).Succeeded();
        await node.StartAsync();
        return config;
    }
}
