using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using Barnabas.Network.Connecting;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;
using Barnabas.Tests.Processes;
using Snappier;
using static Barnabas.WebConsole.EndToEnd.Tests.Limits.LimitedNode;

namespace Barnabas.WebConsole.EndToEnd.Tests.Limits;

/// <summary>Loads beyond the memory budget that a node must carry, because Apache Kafka carries them in the same heap.</summary>
public sealed class HonestLoadTests
{
    private static readonly (string, string) LargeMessages = ("max.message.bytes", "50000000");

    public static TheoryData<BrokerKind> Brokers => [BrokerKind.Barnabas, BrokerKind.Apache44];

    [Theory]
    [MemberData(nameof(Brokers))]
    public async Task Slow_uploads_all_arrive(BrokerKind kind)
    {
        Storm.Require();
        await using LimitedNode node = await StartAsync(kind);
        await CreateAsync(node, "uploads", 1, LargeMessages);
        byte[][] pieces = [.. LargeRequests.Encode(Produce("uploads", 0, 10_000_000), 8).Chunk(25_000)];
        Assert.All(await Task.WhenAll(Enumerable.Range(0, 12).Select(_ => UploadAsync())).WaitAsync(Bound), RequireSuccess);

        async Task<ProduceResponse> UploadAsync()
        {
            using var client = new TcpClient();
            await client.ConnectAsync(IPAddress.Loopback, node.Process.Port);
            using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
            foreach (byte[] piece in pieces)
            {
                await client.GetStream().WriteAsync(piece);
                await pace.WaitForNextTickAsync();
            }

            byte[] length = new byte[sizeof(int)];
            await client.GetStream().ReadExactlyAsync(length);
            byte[] response = new byte[BinaryPrimitives.ReadInt32BigEndian(length)];
            await client.GetStream().ReadExactlyAsync(response);
            return ProduceResponse.Decode(response.AsMemory(sizeof(int)), 8);
        }
    }

    [Theory]
    [MemberData(nameof(Brokers))]
    public async Task Short_lived_producers_are_all_served(BrokerKind kind)
    {
        Storm.Require();
        await using LimitedNode node = await StartAsync(kind);
        await CreateAsync(node, "jobs", 100);
        await using KafkaConnection connection = await node.ConnectAsync();
        for (int id = 0; id < 4000; id++)
        {
            var options = new RecordBatchOptions { ProducerId = id, ProducerEpoch = 0, BaseSequence = 0 };
            RequireSuccess(await CallAsync(connection, Produce("jobs", Enumerable.Range(0, 100), options, new byte[1]), 9));
        }

        node.RequireEnoughMemory();
    }

    [Theory]
    [MemberData(nameof(Brokers))]
    public async Task Large_compressed_records_are_taken_recompressed_and_compacted(BrokerKind kind)
    {
        await using LimitedNode node = await StartAsync(kind);
        await CreateAsync(node, "plain", 1, LargeMessages);
        await CreateAsync(node, "recompressed", 1, LargeMessages, ("compression.type", "lz4"));
        await CreateAsync(node, "compacted", 1, LargeMessages, ("cleanup.policy", "compact"), ("segment.ms", "1"));
        byte[] value = new byte[45_000_000];
        new Random(1).NextBytes(value.AsSpan(0, 4_000_000));
        var gzip = new RecordBatchOptions { Codec = CompressionCodec.Gzip };

        await SendAsync(AsOneSnappyBlock(Produce("plain", [0], RecordBatchOptions.Default, value)));
        ProduceRequest recompressed = Produce("recompressed", [0], gzip, value);
        await Task.WhenAll(SendAsync(recompressed), SendAsync(recompressed));
        await SendAsync(Produce("compacted", [0], gzip, new byte[1], value));
        await SendAsync(Produce("compacted", 0, 1));

        await using KafkaConnection consumer = await node.ConnectAsync();
        Assert.True(await IsOnlyTheValueAsync("recompressed"));
        await Poll.UntilAsync("the batch is compacted", Bound, () => IsOnlyTheValueAsync("compacted"));
        node.RequireEnoughMemory();

        async Task SendAsync(ProduceRequest request)
        {
            await using KafkaConnection connection = await node.ConnectAsync();
            RequireSuccess(await CallAsync(connection, request, 9));
        }

        async Task<bool> IsOnlyTheValueAsync(string topic)
        {
            var batch = (await CallAsync(consumer, Fetch(topic, [0], 1), 12)).Responses[0].Partitions[0].Records.Memory;
            if (new RecordBatchHeader(batch.Span).RecordCount != 1)
            {
                return false;
            }

            using var records = BatchRecords.Open(batch, int.MaxValue);
            RecordIterator first = records.GetEnumerator();
            return first.MoveNext() && first.Current.ValueSpan.SequenceEqual(value);
        }
    }

    /// <summary>That is how librdkafka compresses a batch.</summary>
    private static ProduceRequest AsOneSnappyBlock(ProduceRequest request)
    {
        ProduceRequest.PartitionProduceData data = request.TopicData[0].PartitionData[0];
        ReadOnlySpan<byte> plain = data.Records.Memory.Span;
        byte[] batch = [.. plain[..RecordBatchHeader.Size], .. Snappy.CompressToArray(plain[RecordBatchHeader.Size..])];
        BinaryPrimitives.WriteInt32BigEndian(batch.AsSpan(RecordBatchHeader.BatchLengthOffset), batch.Length - RecordBatchHeader.LogOverhead);
        BinaryPrimitives.WriteInt16BigEndian(batch.AsSpan(RecordBatchHeader.AttributesOffset), (short)CompressionCodec.Snappy);
        RecordBatchStamp.RenewCrc(batch);
        data.Records = new RecordData(batch);
        return request;
    }

    private static void RequireSuccess(ProduceResponse response) =>
        Assert.All(response.Responses[0].PartitionResponses, static partition => Assert.Equal(ErrorCode.None, partition.ErrorCode));

    private static async Task<LimitedNode> StartAsync(BrokerKind kind)
    {
        if (kind != BrokerKind.Barnabas)
        {
            Storm.Require();
        }

        var node = new LimitedNode(384 << 20, ("log.cleaner.backoff.ms", "200"), ("log.cleaner.dedupe.buffer.size", "4000000"));
        node.Process.Kind = kind;
        await node.Process.StartAsync();
        return node;
    }

    /// <summary>Every partition has a first record afterwards.</summary>
    private static async Task CreateAsync(LimitedNode node, string topic, int partitions, params (string, string)[] configs)
    {
        await node.CreateTopicAsync(topic, partitions, configs);
        await using KafkaConnection connection = await node.ConnectAsync();
        ProduceRequest first = Produce(topic, Enumerable.Range(0, partitions), RecordBatchOptions.Default, new byte[1]);
        await Poll.UntilAsync($"{topic} has its leaders", Bound, async () =>
            (await CallAsync(connection, first, 9)).Responses[0].PartitionResponses.TrueForAll(static answer => answer.ErrorCode == ErrorCode.None));
    }
}
