using System.Collections.Concurrent;
using Barnabas.Broker.Tests.Embedding;
using Barnabas.Broker.Tests.ZooKeeperMode;
using Barnabas.Client.Clusters;
using Barnabas.Network.Brokers;
using Barnabas.Network.Connecting;
using Barnabas.Protocol.Errors;

namespace Barnabas.Broker.Tests.Configuration;

/// <summary>Keys whose effect shows only on a running node.</summary>
public sealed class KeyEffectTests
{
    /// <summary>These are all lists that Apache Kafka 4.3 declares as possibly empty. Strimzi writes some of them into every file.</summary>
    [Fact]
    public async Task Node_starts_with_every_list_empty_that_may_be()
    {
        string[] lists =
        [
            "sasl.enabled.mechanisms", "sasl.kerberos.principal.to.local.rules", "sasl.oauthbearer.expected.audience", "ssl.enabled.protocols",
            "ssl.cipher.suites", "early.start.listeners", "config.providers", "metric.reporters", "kafka.metrics.reporters", "cordoned.log.dirs",
            "log.cleanup.policy", "controller.quorum.bootstrap.servers",
        ];
        string[] authorizer = ["authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users=User:ANONYMOUS"];
        await using var site = await QuorumSite.StartAsync(null, [.. lists.Select(static key => $"{key}=")]);
        KafkaBroker broker = await site.StartBrokerAsync(1, settings: [.. lists.Select(static key => $"{key}="), .. authorizer]);

        await QuorumSite.CreateTopicAsync(broker, "orders", 1);

        await QuorumSite.UntilWrittenAsync(broker, "orders");
        Assert.Equal(ErrorCode.None, await QuorumSite.ProduceAsync(broker, "orders"));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Broker_announces_its_stop_only_with_controlled_shutdown(bool isEnabled)
    {
        await using var site = await QuorumSite.StartAsync();
        KafkaBroker broker = await site.StartBrokerAsync(1, settings: $"controlled.shutdown.enable={isEnabled}");
        await QuorumSite.CreateTopicAsync(broker, "orders", 1);

        await broker.StopAsync();

        // A broker that stops without a word is fenced when its session ends.
        await QuorumSite.UntilAsync(() => !isEnabled || site.Controller.Image.Cluster.Broker(1)!.Fenced);
        Assert.Equal(isEnabled, site.Controller.Image.Cluster.Broker(1)!.InControlledShutdown);
    }

    [Theory]
    [InlineData("socket.connection.setup.timeout.ms=4000", 4000)]
    [InlineData("socket.connection.setup.timeout.max.ms=3000", 3000)]
    public async Task Follower_connects_with_the_setup_timeout(string setting, int expectedMs)
    {
        await using var site = await QuorumSite.StartAsync();
        ConcurrentQueue<TimeSpan> timeouts = new();
        KafkaBroker leader = await site.StartBrokerAsync(1);
        await site.StartBrokerAsync(
            2, adjust: options => options with { Dialer = new WatchedDialer(options.Dialer!, "broker-1", timeouts) }, settings: setting);

        await QuorumSite.CreateTopicAsync(leader, "orders", 1, 2);

        await QuorumSite.UntilAsync(() => !timeouts.IsEmpty);
        Assert.InRange(timeouts.First().TotalMilliseconds, expectedMs * 0.8, expectedMs * 1.2);
    }

    [Theory]
    [InlineData("socket.connection.setup.timeout.ms=4000", 4000)]
    [InlineData("socket.connection.setup.timeout.max.ms=3000", 3000)]
    public async Task Broker_connects_to_the_quorum_with_the_setup_timeout(string setting, int expectedMs)
    {
        await using var site = await QuorumSite.StartAsync();
        ConcurrentQueue<TimeSpan> timeouts = new();

        await site.StartBrokerAsync(
            1,
            adjust: options => options with { Dialer = new WatchedDialer(options.Dialer!, "controller", timeouts) },
            settings: [setting, "controller.quorum.request.timeout.ms=20000"]);

        Assert.InRange(timeouts.First().TotalMilliseconds, expectedMs * 0.8, expectedMs * 1.2);
    }

    /// <summary>Until an attempt to connect ends, the controller cannot learn which replicas that broker has lost, so they keep leading.</summary>
    [Theory]
    [InlineData("request.timeout.ms=30000", 10_000)]
    [InlineData("socket.connection.setup.timeout.ms=4000", 4000)]
    [InlineData("socket.connection.setup.timeout.max.ms=3000", 3000)]
    public async Task Controller_in_ZooKeeper_mode_connects_with_the_setup_timeout(string setting, int expectedMs)
    {
        await using var site = await ZooKeeperSite.StartAsync();
        ConcurrentQueue<TimeSpan> timeouts = new();
        site.Dialer = new WatchedDialer(new SocketDialer(TimeProvider.System), "localhost", timeouts);
        await site.StartBrokerAsync(1, setting);

        await site.StartBrokerAsync(2, "listeners=PLAINTEXT://localhost:0");

        await ZooKeeperSite.UntilAsync(() => !timeouts.IsEmpty);
        Assert.InRange(timeouts.First().TotalMilliseconds, expectedMs * 0.8, expectedMs * 1.2);
    }

    private sealed class WatchedDialer(IBrokerDialer inner, string watched, ConcurrentQueue<TimeSpan> timeouts) : IBrokerDialer
    {
        public Task<KafkaConnection> ConnectAsync(string host, int port, KafkaConnectionOptions options, CancellationToken cancellation)
        {
            if (host == watched)
            {
                timeouts.Enqueue(options.ConnectTimeout);
            }

            return inner.ConnectAsync(host, port, options, cancellation);
        }
    }
}
