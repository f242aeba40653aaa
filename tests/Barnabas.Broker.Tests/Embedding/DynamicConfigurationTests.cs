using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;

namespace Barnabas.Broker.Tests.Embedding;

/// <summary>Keys of a running broker that change while it runs, and are there at its next start.</summary>
public sealed class DynamicConfigurationTests
{
    private const sbyte Broker = 4;

    [Fact]
    public async Task Connections_of_an_address_are_limited_from_the_change_on_and_after_a_restart()
    {
        await using var broker = await EmbeddedBroker.StartAsync();
        await SetAsync(broker, "max.connections.per.ip", "1");
        await using (var refused = await broker.ConnectAsync())
        {
            await refused.Ended.WaitAsync(TimeSpan.FromSeconds(30));
        }

        await broker.RestartAsync();
        await using (var refused = await broker.ConnectAsync())
        {
            await refused.Ended.WaitAsync(TimeSpan.FromSeconds(30));
        }
    }

    [Fact]
    public async Task Producers_are_forgotten_after_the_time_that_holds_now()
    {
        await using var broker = await EmbeddedBroker.StartAsync(("producer.id.expiration.check.interval.ms", "1000"));
        await broker.CreateTopicAsync("orders");
        var request = EmbeddedBroker.ProduceRequestOf("orders", broker.Time.GetUtcNow().ToUnixTimeMilliseconds(), new RecordBatchOptions { ProducerId = 5, ProducerEpoch = 0, BaseSequence = 0 }, "a");
        Assert.Equal(ErrorCode.None, (await broker.CallAsync(request, 9)).Responses[0].PartitionResponses[0].ErrorCode);
        Assert.Equal(1, await ProducersAsync(broker));

        await SetAsync(broker, "producer.id.expiration.ms", "5000");

        // Eight hours at most: after a day, the default, the producer would be forgotten anyway.
        await Wait.UntilAsync(async () => await ProducersAsync(broker) == 0, () => broker.Time.Advance(TimeSpan.FromSeconds(10)), mostMoves: 2880);
    }

    [Theory]
    [InlineData("log.retention.minutes", 60_000L)]
    [InlineData("log.retention.hours", 3_600_000L)]
    public async Task Retention_in_another_unit_survives_the_change_of_an_unrelated_key(string key, long unitMs)
    {
        await using var broker = await EmbeddedBroker.StartAsync(("log.retention.ms", ""), (key, "100000"));
        await broker.CreateTopicAsync("orders");
        await broker.ProduceAsync("orders", "a");
        Assert.Equal(ErrorCode.None, broker.Broker.Partitions.FindReplica("orders", 0, out var partition));

        await SetAsync(broker, "message.max.bytes", "5000");
        await Wait.UntilAsync(() => Task.FromResult(partition!.Log.Config.MaxMessageBytes == 5000));

        Assert.Equal(100_000 * unitMs, partition!.Log.Config.RetentionMs);
    }

    private static async Task SetAsync(EmbeddedBroker broker, string key, string value)
    {
        var response = await broker.CallAsync(
            new IncrementalAlterConfigsRequest { Resources = [new() { ResourceType = Broker, ResourceName = "", Configs = [new() { Name = key, Value = value }] }] }, 1);
        Assert.Equal(ErrorCode.None, response.Responses[0].ErrorCode);
    }

    private static async Task<int> ProducersAsync(EmbeddedBroker broker)
    {
        var response = await broker.CallAsync(new DescribeProducersRequest { Topics = [new() { Name = "orders", PartitionIndexes = [0] }] }, 0);
        return response.Topics[0].Partitions[0].ActiveProducers.Count;
    }
}
