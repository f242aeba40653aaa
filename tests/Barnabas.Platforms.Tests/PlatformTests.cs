using System.Buffers.Binary;
using System.Net.Sockets;
using System.Text;
using Barnabas.Client;
using Barnabas.Platforms.Tests.Systems;
using Barnabas.Protocol.Records;

namespace Barnabas.Platforms.Tests;

/// <summary>What the broker and the client have to do on every platform. The other side is the test's own process, so each checks what the other wrote.</summary>
public abstract class PlatformTests(Platform platform)
{
    private static readonly CompressionCodec[] AllCodecs = Enum.GetValues<CompressionCodec>();

    public static TheoryData<CompressionCodec> Codecs => [.. AllCodecs];

    /// <summary>The broker decompresses a batch for a compacted topic to check its keys, and compresses for a topic that has a codec of its own.</summary>
    [Theory]
    [MemberData(nameof(Codecs))]
    public async Task Broker_decompresses_and_compresses(CompressionCodec codec)
    {
        await using var topics = new Topics(await platform.BrokerAsync());
        string topic = $"compacted-{codec}";
        await topics.CreateAsync(topic, Topics.Compacted, ("compression.type", codec == CompressionCodec.None ? "uncompressed" : $"{codec}".ToLowerInvariant()));

        await topics.WriteAsync(topic, Topics.Records("compressed"), codec);
        await topics.WriteAsync(topic, Topics.Records("plain"));

        var read = await topics.ReadAsync(topic, 200);
        Assert.Equal([.. Topics.Records("compressed"), .. Topics.Records("plain")], read);
        Assert.Equal([codec], topics.StoredCodecs(topic));
    }

    [Fact]
    public async Task Client_reads_every_codec_in_a_group_and_writes_every_codec_in_transactions()
    {
        var broker = await platform.BrokerAsync();
        string client = await platform.PublishAsync("Barnabas.Platforms.Client", Path.Combine(platform.Scratch, "client"));
        await using var topics = new Topics(broker);
        await topics.CreateAsync("original");
        foreach (var codec in AllCodecs)
        {
            await topics.CreateAsync($"copy-{codec}", Topics.Compacted);
            await topics.WriteAsync("original", Topics.Records($"{codec}"), codec);
        }

        Assert.Equal(AllCodecs, topics.StoredCodecs("original"));
        (string, string)[] records = [.. AllCodecs.SelectMany(static codec => Topics.Records($"{codec}"))];

        (await platform.RunAsync(client, [broker.Bootstrap, "original", "copy", $"{records.Length}"])).Succeeded();

        foreach (var codec in AllCodecs)
        {
            Assert.Equal(records, await topics.ReadAsync($"copy-{codec}", records.Length));
            Assert.Equal([codec], topics.StoredCodecs($"copy-{codec}"));
        }

        var committed = (await topics.Admin.ListConsumerGroupOffsetsAsync("copy")).EnsureSuccess();
        Assert.Equal(records.Length, committed[new TopicPartition("original", 0)]?.Offset);
    }

    [Fact]
    public async Task Topic_is_deleted_while_a_fetch_is_being_sent()
    {
        var broker = await platform.BrokerAsync();
        await using var topics = new Topics(broker);
        await topics.CreateAsync("doomed");
        // More than the sockets' buffers hold, so the broker still needs the segment when the topic is deleted.
        await topics.WriteAsync("doomed", Topics.Records("large", count: 24, length: 500_000));
        using (var reader = new TcpClient { ReceiveBufferSize = 4096 })
        {
            Assert.InRange(await BeginFetchAsync(reader, broker.Port, "doomed"), 12_000_000, 13_000_000);

            (await topics.Admin.DeleteTopicsAsync(["doomed"])).EnsureSuccess();
            await topics.CreateAsync("bystander");
            await topics.WriteAsync("bystander", Topics.Records("meanwhile"));
        }

        await Poll.UntilAsync("the topic's files are gone", Platform.Bound, () => Directory.GetDirectories(broker.DataDirectory, "doomed-*").Length == 0);
        await topics.CreateAsync("doomed");
        await topics.WriteAsync("doomed", Topics.Records("new"));
        Assert.Equal(Topics.Records("new"), await topics.ReadAsync("doomed", 100));
        Assert.Equal(Topics.Records("meanwhile"), await topics.ReadAsync("bystander", 100));
    }

    [Fact]
    public async Task Records_survive_a_kill()
    {
        var broker = await platform.BrokerAsync();
        await using var topics = new Topics(broker);
        await topics.CreateAsync("durable");
        await topics.WriteAsync("durable", Topics.Records("before"), CompressionCodec.Zstd);

        await broker.KillAsync();
        await Poll.UntilAsync("the port is closed", Platform.Bound, async () => !await BrokerProbe.AnswersAsync(broker.Port));
        await broker.StartAsync();

        await topics.WriteAsync("durable", Topics.Records("after"), CompressionCodec.Lz4);
        var read = await topics.ReadAsync("durable", 200);
        Assert.Equal([.. Topics.Records("before"), .. Topics.Records("after")], read);
        Assert.Equal(2, broker.Log.Split($" ({platform.Rid})").Length - 1);
    }

    /// <summary>Sends Fetch v4 for all of partition 0, and reads only the size of the response.</summary>
    private static async Task<int> BeginFetchAsync(TcpClient reader, int port, string topic)
    {
        const string Plenty = "03000000";
        // Key, version, correlation id, no client id; no replica, no wait, no minimum, maximum, isolation level; one topic.
        const string Head = "0001" + "0004" + "00000001" + "FFFF" + "FFFFFFFF" + "00000000" + "00000000" + Plenty + "00" + "00000001";
        // One partition: its index, the offset, the maximum.
        const string Partitions = "00000001" + "00000000" + "0000000000000000" + Plenty;
        string request = $"{Head}{topic.Length:X4}{Convert.ToHexString(Encoding.ASCII.GetBytes(topic))}{Partitions}";
        using var deadline = new CancellationTokenSource(Platform.Bound);
        await reader.ConnectAsync("127.0.0.1", port, deadline.Token);
        await reader.GetStream().WriteAsync(Convert.FromHexString($"{request.Length / 2:X8}{request}"), deadline.Token);
        byte[] size = new byte[4];
        await reader.GetStream().ReadExactlyAsync(size, deadline.Token);
        return BinaryPrimitives.ReadInt32BigEndian(size);
    }
}
