using Barnabas.Broker.Tests.Embedding;
using Barnabas.Client.Clusters;
using Barnabas.Network.Connecting;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Simulation.Nodes;

namespace Barnabas.Broker.Tests.Replication;

[Slow]
public sealed class StaleNameTests
{
    [Fact]
    public async Task Broker_leaves_a_connection_that_never_reaches_the_active_controller()
    {
        object? first = null;
        await using var site = await QuorumSite.StartAsync(Interceptor.Of(ApiKey.BrokerRegistration, async (real, context, body) =>
        {
            first ??= context.Connection;
            return first == context.Connection
                ? new BrokerRegistrationResponse { ErrorCode = ErrorCode.NotController }
                : await real.HandleAsync(context, body);
        }));

        await site.StartBrokerAsync(1);

        Assert.NotNull(site.Controller.Image.Cluster.Broker(1));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Follower_leaves_the_wrong_broker_to_which_a_name_has_led_it(bool checksItsId)
    {
        await using var site = await QuorumSite.StartAsync();
        var leader = await site.StartBrokerAsync(1, settings: "replica.lag.time.max.ms=600000");
        var older = Interceptor.Of(ApiKey.ApiVersions, static (real, context, body) =>
            real.HandleChangedAsync<ApiVersionsRequest>(context, body, static request =>
            {
                request.ClusterId = null;
                request.NodeId = -1;
            }));
        await site.StartBrokerAsync(3, adjust: checksItsId ? null : older);
        var dialer = new StaleDialer(site.Network.DialerOf("broker-2"));
        await site.StartBrokerAsync(2, adjust: options => options with { Dialer = dialer });
        await QuorumSite.CreateTopicAsync(leader, "orders", 1, 2);

        await QuorumSite.UntilAsync(() => dialer.Attempts > 1);

        await QuorumSite.UntilWrittenAsync(leader, "orders");
        Assert.Equal(ErrorCode.None, await QuorumSite.ProduceAsync(leader, "orders"));
        Assert.Contains(2, site.PartitionOf("orders").Isr);
    }

    /// <summary>The first connection to broker 1 reaches broker 3.</summary>
    private sealed class StaleDialer(IBrokerDialer dialer) : IBrokerDialer
    {
        private int _attempts;

        public int Attempts => Volatile.Read(ref _attempts);

        public Task<KafkaConnection> ConnectAsync(string host, int port, KafkaConnectionOptions options, CancellationToken cancellation)
        {
            bool isStale = host == "broker-1" && Interlocked.Increment(ref _attempts) == 1;
            return dialer.ConnectAsync(isStale ? "broker-3" : host, port, options, cancellation);
        }
    }
}
