using System.Buffers.Binary;
using System.Collections.Immutable;
using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Topics;
using Barnabas.Client.Consuming;
using Barnabas.Client.Producing;
using Barnabas.Platforms.Tests.Systems;
using Barnabas.Protocol.Records;

namespace Barnabas.Platforms.Tests;

/// <summary>Topics of one partition on a broker, used with the client of the test's own process.</summary>
internal sealed class Topics(BrokerProcess broker) : IAsyncDisposable
{
    public static readonly (string Key, string Value) Compacted = ("cleanup.policy", "compact");

    public AdminClient Admin { get; } = new(new() { BootstrapServers = broker.Bootstrap });

    /// <summary>Distinct records that compress well.</summary>
    public static (string Key, string Value)[] Records(string name, int count = 100, int length = 1000) =>
        [.. Enumerable.Range(0, count).Select(number => ($"{name}-{number}", $"{name} {number} ".PadRight(length, (char)('a' + (number % 26)))))];

    public ValueTask DisposeAsync() => Admin.DisposeAsync();

    public async Task CreateAsync(string topic, params (string Key, string Value)[] configs)
    {
        NewTopic wanted = new(topic, 1, 1) { Configs = configs.ToImmutableDictionary(static pair => pair.Key, static pair => pair.Value) };
        (await Admin.CreateTopicsAsync([wanted])).EnsureSuccess();
    }

    public async Task WriteAsync(string topic, IEnumerable<(string Key, string Value)> records, CompressionCodec codec = CompressionCodec.None)
    {
        await using var producer = new KafkaProducer<string, string>(new() { BootstrapServers = broker.Bootstrap, CompressionType = codec, LingerMs = 1000 });
        var sends = records.Select(async record => await producer.SendAsync(new(topic, record.Key, record.Value))).ToList();
        await producer.FlushAsync();
        await Task.WhenAll(sends);
    }

    /// <summary>The committed records from the start, once there are at least so many.</summary>
    public async Task<(string Key, string Value)[]> ReadAsync(string topic, int count)
    {
        await using var consumer = new KafkaConsumer<string, string>(new()
        {
            BootstrapServers = broker.Bootstrap,
            AutoOffsetReset = AutoOffsetReset.Earliest,
            IsolationLevel = IsolationLevel.ReadCommitted,
        });
        consumer.Assign([new TopicPartition(topic, 0)]);
        List<(string, string)> records = [];
        await Poll.UntilAsync($"{count} records of {topic}", Platform.Bound, async () =>
        {
            records.AddRange((await consumer.PollAsync(TimeSpan.FromSeconds(1))).Select(static record => (record.Key, record.Value)));
            return records.Count >= count;
        });
        return [.. records];
    }

    /// <summary>The codecs of the batches in the first segment, without transaction markers.</summary>
    public CompressionCodec[] StoredCodecs(string topic)
    {
        const int LengthAt = 8, AfterLength = 12, AttributesAt = 22, CodecBits = 7, ControlBit = 0x20;
        ReadOnlySpan<byte> rest = File.ReadAllBytes(Path.Combine(broker.PartitionDirectory(topic, 0), "00000000000000000000.log"));
        HashSet<CompressionCodec> codecs = [];
        for (; !rest.IsEmpty; rest = rest[(AfterLength + BinaryPrimitives.ReadInt32BigEndian(rest[LengthAt..]))..])
        {
            if ((rest[AttributesAt] & ControlBit) == 0)
            {
                codecs.Add((CompressionCodec)(rest[AttributesAt] & CodecBits));
            }
        }

        return [.. codecs];
    }
}
