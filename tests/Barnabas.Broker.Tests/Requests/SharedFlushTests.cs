using Barnabas.Broker.Tests.Embedding;
using Barnabas.Network.Connecting;
using Barnabas.Protocol.Records;

namespace Barnabas.Broker.Tests.Requests;

public sealed class SharedFlushTests
{
    /// <summary>Either batch is checked on another thread: one is large, and the other turns out to be.</summary>
    [Theory]
    [InlineData(CompressionCodec.Snappy)]
    [InlineData(CompressionCodec.Zstd)]
    public async Task A_connection_goes_on_while_a_batch_with_a_long_check_waits_for_its_flush(CompressionCodec codec)
    {
        var disk = DataDisk.Create(out var data);
        await using var site = await QuorumSite.StartAsync();
        var broker = await site.StartBrokerAsync(1, adjust: options => options with { Disk = disk });
        await QuorumSite.CreateTopicAsync(broker, "orders", 1);
        await QuorumSite.UntilWrittenAsync(broker, "orders");
        await using var connection =
            await KafkaConnection.ConnectAsync("127.0.0.1", broker.Listeners[0].Port, new KafkaConnectionOptions(), TimeProvider.System);
        var request = EmbeddedBroker.ProduceRequestOf("orders", 0, new RecordBatchOptions { Codec = codec }, new string('x', 1 << 20));
        request.TimeoutMs = int.MaxValue;
        string segment = $"{QuorumSite.DataDirectory}/orders-0/00000000000000000000.log";
        long written = disk.FileLength(segment) + (2 * request.TopicData[0].PartitionData[0].Records.Length);

        data.Stall();
        var first = EmbeddedBroker.CallAsync(connection, request, 9);
        var second = EmbeddedBroker.CallAsync(connection, request, 9);
        try
        {
            await QuorumSite.UntilAsync(() => disk.FileLength(segment) == written);
            Assert.False(first.IsCompleted);
        }
        finally
        {
            data.Resume();
        }

        Assert.Equal(1, (await first).Responses[0].PartitionResponses[0].BaseOffset);
        Assert.Equal(2, (await second).Responses[0].PartitionResponses[0].BaseOffset);
    }
}
