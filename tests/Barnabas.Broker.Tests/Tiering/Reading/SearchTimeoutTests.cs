using Barnabas.Broker.Tests.ZooKeeperMode;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Tests.Tiering.Reading;

public sealed class SearchTimeoutTests
{
    /// <summary>No other timer of a broker is near this.</summary>
    private static readonly TimeSpan ClientTimeout = TimeSpan.FromDays(20);

    [Fact]
    public async Task A_search_in_a_hanging_store_ends_before_its_client_hangs_up()
    {
        var time = new SkippingTime();
        await using TieredSite site = await TieredSite.StartAsync(brokers: 0, settings: "offsets.topic.replication.factor=1");
        await site.StartBrokerAsync(1, adjust: options => options with { Time = time });
        await site.CreateTopicAsync("far");
        await site.ProduceAsync("far", 4);
        await site.UntilLocalStartAsync("far", 3);
        site.Store.Outcome = static (_, key) => key.StartsWith("far", StringComparison.Ordinal) ? StoreOutcome.Stall : StoreOutcome.Succeed;
        var request = new ListOffsetsRequest
        {
            ReplicaId = -1,
            TimeoutMs = (int)ClientTimeout.TotalMilliseconds,
            Topics = [new() { Name = "far", Partitions = [new() { Timestamp = 1 }] }],
        };

        var response = await ZooKeeperSite.CallAsync(site.Broker, request, 10);

        site.Store.Heal();
        Assert.Equal(ErrorCode.RequestTimedOut, response.Topics[0].Partitions[0].ErrorCode);
        Assert.InRange(time.Skipped, ClientTimeout * 0.8, ClientTimeout * 0.95);
    }

    /// <summary>Fires the search's timer at once.</summary>
    private sealed class SkippingTime : TimeProvider
    {
        public TimeSpan Skipped { get; private set; }

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            if (dueTime > ClientTimeout / 2 && dueTime <= ClientTimeout)
            {
                Skipped = dueTime;
                dueTime = TimeSpan.Zero;
            }

            return base.CreateTimer(callback, state, dueTime, period);
        }
    }
}
