using Barnabas.Broker.Tests.Embedding;
using Barnabas.Network.Connecting;
using Barnabas.Protocol.Messages;
using Barnabas.Testing.Time;

namespace Barnabas.Broker.Tests.Groups;

/// <summary>A member that waits for partitions gets a heartbeat interval within which its link can bring a response.</summary>
public sealed class SlowLinkTests
{
    private readonly ManualTime _time = new();

    [Theory]
    [InlineData(0, 100)]
    [InlineData(1300, 2600)]
    public async Task Consumer_gets_twice_the_round_trip(int roundTripMs, int intervalMs)
    {
        await using EmbeddedBroker broker = await StartAsync();
        await broker.CallAsync(Join("owner"), 1);
        await using KafkaConnection link = await ConnectAsync(broker, roundTripMs);

        Assert.Equal(intervalMs, (await EmbeddedBroker.CallAsync(link, Join("new"), 1)).HeartbeatIntervalMs);

        // The pause between heartbeats says nothing about the link.
        _time.Advance(TimeSpan.FromSeconds(3));
        Assert.Equal(intervalMs, (await EmbeddedBroker.CallAsync(link, Join("new"), 1)).HeartbeatIntervalMs);

        static ConsumerGroupHeartbeatRequest Join(string member) =>
            new() { GroupId = "g", MemberId = member, RebalanceTimeoutMs = 30_000, SubscribedTopicNames = ["t"], TopicPartitions = [] };
    }

    [Theory]
    [InlineData(0, 100)]
    [InlineData(1300, 2600)]
    public async Task Share_consumer_gets_twice_the_round_trip(int roundTripMs, int intervalMs)
    {
        await using EmbeddedBroker broker = await StartAsync();
        await using KafkaConnection link = await ConnectAsync(broker, roundTripMs);
        var join = new ShareGroupHeartbeatRequest { GroupId = "g", MemberId = "new", SubscribedTopicNames = ["t"] };

        Assert.Equal(intervalMs, (await EmbeddedBroker.CallAsync(link, join, 1)).HeartbeatIntervalMs);
    }

    private async Task<EmbeddedBroker> StartAsync()
    {
        var broker = await EmbeddedBroker.StartAsync(_time, ("group.consumer.assignment.interval.ms", "0"));
        await broker.CreateTopicAsync("t", 2);
        await broker.PrepareAsync("g");
        return broker;
    }

    private async Task<KafkaConnection> ConnectAsync(EmbeddedBroker broker, int roundTripMs)
    {
        KafkaConnection link = await broker.ConnectAsync();
        await EmbeddedBroker.CallAsync(link, new ApiVersionsRequest(), 0);
        _time.Advance(TimeSpan.FromMilliseconds(roundTripMs));
        return link;
    }
}
