using System.Globalization;
using Barnabas.Coordination.Runtime;
using Barnabas.Coordination.ShareState;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Wire;

namespace Barnabas.Coordination.Tests.ShareState;

/// <summary>Plays the operations that Apache Kafka 4.4's share coordinator got in tests/data/share-state.</summary>
public sealed class ApacheTranscriptTests
{
    private static readonly SharePartitionKey Key = new("gé:1", new("01234567-89ab-cdef-0fed-cba987654321"), 0);

    private static readonly string[] Lines = File.ReadAllLines(Path.Combine(Repository.Root, "tests/data/share-state/transcript.txt"));

    [Fact]
    public void Results_and_record_bytes_are_those_of_Apache_Kafka()
    {
        var bench = NewBench();
        Assert.NotEmpty(Lines);
        Assert.All(Lines, line => Assert.Equal(line, Play(bench, line)));
    }

    [Fact]
    public void It_continues_from_any_prefix_of_Apache_Kafkas_log()
    {
        for (int loaded = 1; loaded < Lines.Length - 10; loaded += 7)
        {
            var bench = NewBench();
            foreach (string line in Lines[..loaded])
            {
                if (line.Split('|')[2].Split(' ', StringSplitOptions.RemoveEmptyEntries) is [var key, var value])
                {
                    var bytes = value == "null" ? default(ReadOnlyMemory<byte>?) : new ReadOnlyMemory<byte>(Convert.FromHexString(value));
                    Assert.True(ShareStateRecords.Codec.TryDecode(Convert.FromHexString(key), bytes, out _, out var record));
                    bench.ReplayFromLog(record);
                }
            }

            bench.Restart();
            bench.TakeRecords();
            Assert.All(Lines[loaded..(loaded + 10)], line => Assert.Equal(line, Play(bench, line)));
        }
    }

    private static ShareStateBench NewBench()
    {
        ShareStateBench bench = new(new() { UpdatesPerSnapshot = 5 });
        bench.ChangeTopics(static topics => topics.With("t", 1, Key.TopicId));
        return bench;
    }

    private static string Play(ShareStateBench bench, string line)
    {
        string text = line[..line.IndexOf(" |", StringComparison.Ordinal)];
        string[] words = text.Split(' ');
        var result = bench.Do(words[0] switch
        {
            "initialize" => new ShareStateOperation.Initialize(Key, Number(words[1]), Number(words[2])),
            "read" => new ShareStateOperation.Read(Key, Number(words[1])),
            "write" => new ShareStateOperation.Write(
                Key, new(Number(words[1]), Number(words[2]), Number(words[3]), Number(words[4]), [.. words[5..].Select(BatchOf)])),
            "summarize" => new ShareStateOperation.Summarize(Key),
            _ => (ShareStateOperation)new ShareStateOperation.Delete(Key),
        });
        string details = words[0] switch
        {
            _ when result.Error != ErrorCode.None => result.Error == ErrorCode.InvalidRequest ? $" {result.Message}" : "",
            "read" => $" {result.StateEpoch} {result.StartOffset}"
                + string.Concat(result.Batches.Select(static batch => $" {batch.FirstOffset},{batch.LastOffset},{batch.DeliveryState},{batch.DeliveryCount}")),
            "summarize" => $" {result.StateEpoch} {result.LeaderEpoch} {ProgressOf(bench, result)}",
            _ => "",
        };
        return $"{text} | {(int)result.Error}{details} |{string.Concat(bench.TakeRecords().Select(BytesOf))}";
    }

    /// <summary>Apache Kafka's summary has the stored figures. Ours passes the settled records after the stored start offset.</summary>
    private static string ProgressOf(ShareStateBench bench, ShareStateResult summary)
    {
        ShareSnapshot stored = bench.Shard.States.Select(static entry => entry.State).SingleOrDefault(new ShareSnapshot());
        long first = stored.StartOffset;
        while (stored.Batches.Any(batch => batch.FirstOffset <= first && first <= batch.LastOffset && batch.DeliveryState is 2 or 4))
        {
            first++;
        }

        Assert.Equal(first, summary.StartOffset);
        long complete = stored.DeliveryCompleteCount;
        Assert.Equal(complete < 0 ? complete : Math.Max(complete - (first - stored.StartOffset), 0), summary.DeliveryCompleteCount);
        return $"{stored.StartOffset} {stored.DeliveryCompleteCount}";
    }

    private static int Number(string text) => int.Parse(text, CultureInfo.InvariantCulture);

    private static StateBatch BatchOf(string text)
    {
        int[] numbers = [.. text.Split(',').Select(Number)];
        return new(numbers[0], numbers[1], (sbyte)numbers[2], (short)numbers[3]);
    }

    private static string BytesOf(CoordinatorRecord record)
    {
        using MessageWriter key = new(), value = new();
        ShareStateRecords.Codec.EncodeKey(record, key);
        CoordinatorRecordCodec.EncodeValue(record, value);
        return $" {Convert.ToHexStringLower(key.WrittenSpan)} {(record.IsTombstone ? "null" : Convert.ToHexStringLower(value.WrittenSpan))}";
    }
}
