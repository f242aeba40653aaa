using System.Globalization;
using System.Text;
using Barnabas.Interop.Tests.Brokers;
using Barnabas.Protocol.Records;

namespace Barnabas.Interop.Tests.Durability;

/// <summary>A topic with <c>cleanup.policy=compact</c>: both brokers keep the same records of it, and each goes on with what the other has compacted.</summary>
public sealed class CompactedTopicTests
{
    private const string Topic = "latest";
    private const int RecordsInBatch = 100;
    private const int Keys = 700;

    private static readonly TimeSpan Bound = TimeSpan.FromSeconds(60);
    private static readonly (string, string)[] s_settings = [.. BrokerProcess.ShortSessions, ("log.cleaner.backoff.ms", "100"), ("log.initial.task.delay.ms", "600000")];

    [Theory]
    [InlineData(BrokerKind.Apache, BrokerKind.Barnabas)]
    [InlineData(BrokerKind.Barnabas, BrokerKind.Apache)]
    public async Task One_compacts_and_the_other_goes_on(BrokerKind first, BrokerKind second)
    {
        ApacheKafka.Require();
        using TemporaryDirectory directory = new();
        List<(string Key, int Size)> written = [];
        await using (BrokerProcess broker = new(first, directory.Path, s_settings))
        {
            await broker.StartAsync();
            await TopicAdmin.CreateAsync(broker.Port, Topic, 1, "cleanup.policy=compact", "segment.bytes=1048576", "min.cleanable.dirty.ratio=0.001");
            await WriteAsync(broker, written, batches: 35);
            await AwaitCompactedAsync(broker, written);
            await broker.KillAsync();
            if (first == BrokerKind.Barnabas)
            {
                await broker.ReplayJournalAsync();
            }
        }

        await using BrokerProcess other = new(second, directory.Path, s_settings);
        await other.StartAsync();
        await AwaitCompactedAsync(other, written);
        await WriteAsync(other, written, batches: 25);
        await AwaitCompactedAsync(other, written);
    }

    /// <summary>Batches of a hundred kilobytes, some records of which delete their key.</summary>
    private static async Task WriteAsync(BrokerProcess broker, List<(string Key, int Size)> written, int batches)
    {
        await using Peer peer = new(broker.Port);
        await peer.AwaitTopicAsync(Topic);
        using var builder = new RecordBatchBuilder();
        for (int batch = 0; batch < batches; batch++)
        {
            builder.Reset(RecordBatchOptions.Default);
            for (int i = 0; i < RecordsInBatch; i++)
            {
                string key = $"k{written.Count * 37 % Keys}";
                byte[]? value = written.Count % 11 == 0 ? null : new byte[1000 + (written.Count % 100)];
                builder.Append(Peer.T0 + written.Count, Encoding.ASCII.GetBytes(key), value);
                written.Add((key, value?.Length ?? -1));
            }

            await peer.ProduceAsync(Topic, builder.ToArray());
        }
    }

    /// <summary>Of the closed segments the last record of each key is left, and all of the active one, where each was.</summary>
    private static async Task AwaitCompactedAsync(BrokerProcess broker, List<(string Key, int Size)> written)
    {
        int active = Directory.GetFiles(broker.PartitionDirectory(Topic, 0), "*.log")
            .Max(static file => int.Parse(Path.GetFileNameWithoutExtension(file), CultureInfo.InvariantCulture));
        Assert.InRange(active, 1, written.Count - 1);
        var last = new Dictionary<string, int>();
        for (int offset = 0; offset < active; offset++)
        {
            last[written[offset].Key] = offset;
        }

        string expected = string.Concat(
            last.Values.Order().Concat(Enumerable.Range(active, written.Count - active)).Select(offset => $"{offset} {written[offset].Key} {written[offset].Size}\n"));
        string found = "";
        try
        {
            await Poll.UntilAsync($"{broker.Kind} has compacted", Bound, async () =>
            {
                found = (await Tool.KcatAsync(broker.Bootstrap, $"-C -t {Topic} -p 0 -o beginning -e -q", null, ["-f", "%o %k %S\\n"])).Succeeded().Out;
                return found == expected;
            });
        }
        catch (TimeoutException)
        {
            Assert.Equal(expected, found);
            throw;
        }
    }
}
