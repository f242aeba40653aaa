using Barnabas.Client;
using Barnabas.Client.Consuming;
using Barnabas.Testing.Mocks;

namespace Barnabas.Testing.Tests.Mocks;

/// <summary>The mock and the real consumer start at the end of a partition that has old records, and get no new ones.</summary>
public sealed class FirstPositionTests(RealStoreOffsetTests.Broker broker) : IClassFixture<RealStoreOffsetTests.Broker>
{
    private static readonly TopicPartition Orders = new("orders", 0);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_member_commits_its_first_position_although_it_has_stored_no_offset(bool isMock)
    {
        long end = await EndAsync();
        await using IKafkaConsumer<string, string> consumer = isMock ? Mock(end) : Real();
        consumer.Subscribe([Orders.Topic]);

        await Wait.UntilAsync(async () =>
        {
            Assert.Empty(await consumer.PollAsync(TimeSpan.FromMilliseconds(10)));
            return (await consumer.CommittedAsync([Orders])).Count > 0;
        });

        Assert.Equal(end, (await consumer.CommittedAsync([Orders]))[Orders].Offset);
    }

    private static MockConsumer<string, string> Mock(long end)
    {
        var mock = new MockConsumer<string, string> { AutoOffsetReset = AutoOffsetReset.Latest, EnableAutoOffsetStore = false };
        mock.SetOffsets(Orders, 0, end);
        mock.Rebalance([Orders]);
        return mock;
    }

    private KafkaConsumer<string, string> Real() => broker.Kafka.CreateConsumer<string, string>(
        new ConsumerOptions { GroupId = "billing", AutoOffsetReset = AutoOffsetReset.Latest, EnableAutoOffsetStore = false });

    private async Task<long> EndAsync()
    {
        await using var reader = broker.Kafka.CreateConsumer<string, string>();
        return (await reader.EndOffsetsAsync([Orders]))[Orders];
    }
}
