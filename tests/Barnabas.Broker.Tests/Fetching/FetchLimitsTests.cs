using Barnabas.Broker.Tests.Embedding;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;

namespace Barnabas.Broker.Tests.Fetching;

/// <summary>Which records a Fetch response has when there are more than its limits allow.</summary>
public sealed class FetchLimitsTests
{
    private const int BatchSize = 1000;

    private static readonly string[] s_topics = ["a", "b", "c"];

    /// <summary>Only the first partition with records may exceed the limits. Java consumers fail for good on a first batch that is cut off.</summary>
    [Theory]
    [InlineData(10, 10, 1, 0, 0)]
    [InlineData(1_000_000, 10, 1, 0, 0)]
    [InlineData(10, 1_000_000, 1, 0, 0)]
    [InlineData(1_000_000, 1_500, 1, 0, 0)]
    [InlineData(1_000_000, 2_500, 2, 0, 0)]
    [InlineData(1_500, 1_000_000, 1, 1, 1)]
    [Slow]
    public async Task Every_partition_starts_with_a_whole_batch_or_has_none(int partitionMaxBytes, int maxBytes, params int[] batches)
    {
        await using var broker = await EmbeddedBroker.StartAsync();
        foreach (string topic in s_topics)
        {
            await broker.CreateTopicAsync(topic);
            for (int i = 0; i < 3; i++)
            {
                await broker.ProduceAsync(topic, new string('x', BatchSize - RecordBatchHeader.Size - 9));
            }
        }

        foreach (short version in (short[])[4, 12])
        {
            foreach (sbyte isolation in (sbyte[])[0, 1])
            {
                var answer = await broker.CallAsync(
                    new FetchRequest
                    {
                        MaxBytes = maxBytes,
                        IsolationLevel = isolation,
                        Topics = [.. s_topics.Select(topic => new FetchRequest.FetchTopic { Topic = topic, Partitions = [new() { FetchOffset = 1, PartitionMaxBytes = partitionMaxBytes }] })],
                    },
                    version);

                Assert.Equal(batches, answer.Responses.Select(static topic => WholeBatches(topic.Partitions[0].Records)));
            }
        }
    }

    [Fact]
    public async Task Minimum_of_bytes_is_not_waited_for_at_the_end_of_a_closed_segment()
    {
        await using var broker = await EmbeddedBroker.StartAsync();
        await broker.CreateTopicAsync("a");
        await broker.ProduceAsync("a", "closed");
        broker.Broker.Partitions.Find("a", 0, out var partition);
        partition!.Log.Roll();
        await broker.ProduceAsync("a", new string('x', BatchSize));

        var response = await broker.CallAsync(EmbeddedBroker.FetchRequestOf("a", 0, minBytes: BatchSize, maxWaitMs: 600_000), 12);

        Assert.Equal(["closed"], EmbeddedBroker.ValuesOf(response));
    }

    private static int WholeBatches(RecordData records)
    {
        int count = 0;
        var walk = new RecordBatchEnumerator(records.Memory.Span);
        while (walk.MoveNext())
        {
            Assert.Equal(BatchSize, walk.CurrentBytes.Length);
            count++;
        }

        Assert.True(count > 0 || records.Length == 0, $"The records begin with {records.Length} bytes of a batch.");
        return count;
    }
}
