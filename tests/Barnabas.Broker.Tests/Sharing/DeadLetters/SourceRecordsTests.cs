using Barnabas.Broker.Sharing.DeadLetters;
using Barnabas.Memory;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using Barnabas.Storage;
using Barnabas.Testing.Disks;
using Barnabas.Threading;

namespace Barnabas.Broker.Tests.Sharing.DeadLetters;

public sealed class SourceRecordsTests
{
    [Fact]
    public void Markers_and_offsets_that_compaction_removed_get_only_headers()
    {
        var log = PartitionLog.Open(new()
        {
            TopicPartition = new("t", 0),
            Directory = "/logs/t-0",
            Context = new(TimeProvider.System, new Random(1)) { Disk = new MemoryDisk(TimeProvider.System), Background = static _ => { } },
        });
        using var compacted = new RecordBatchBuilder(new() { PartitionLeaderEpoch = 0, BaseOffset = 1, LastOffset = 4 });
        compacted.AppendAt(2, 0, new byte[1], new byte[1]);
        compacted.AppendAt(3, 0, new byte[1], new byte[1]);
        log.Follow(0);
        Assert.Equal(ErrorCode.None, log.AppendAsFollower(compacted.ToArray(), 0).ErrorCode);
        using var marker = new RecordBatchBuilder(
            new() { PartitionLeaderEpoch = 0, BaseOffset = 5, IsControl = true, IsTransactional = true, ProducerId = 7, ProducerEpoch = 0 });
        marker.Append(0, new byte[4], new byte[6]);
        Assert.Equal(ErrorCode.None, log.AppendAsFollower(marker.ToArray(), 0).ErrorCode);
        var source = SoleReplica.Of(log, Guid.Empty);
        using DeadLetterBatch letters = new(new(new("workers", Guid.Empty, 0), 0, 5, 1, DeadLetterReason.Rejected), "t", 0, new(10_000, 10_000));

        Assert.Equal(ErrorCode.None, SourceRecords.Copy(source, letters, new MemoryBudget(64 << 20, Threads.System, TimeProvider.System)).Error);

        log.Close();
        List<bool> hasKey = [];
        using var records = BatchRecords.Open(letters.Build(), int.MaxValue);
        foreach (var record in records)
        {
            hasKey.Add(record.HasKey);
        }

        Assert.Equal([false, false, true, true, false, false], hasKey);
    }

    [Fact]
    public void Very_many_headers_are_not_copied()
    {
        using var source = new RecordBatchBuilder();
        source.Append(0, new byte[1], new byte[1], [.. Enumerable.Repeat(new RecordHeader("", Array.Empty<byte>()), 200_000)]);
        using var records = BatchRecords.Open(source.Build(), int.MaxValue);
        DeadLetterRange range = new(new("workers", Guid.Empty, 0), 0, 0, 1, DeadLetterReason.Rejected);
        using DeadLetterBatch letters = new(range, "t", 0, new DeadLetterLimits(10_000, 10_000));

        long before = GC.GetAllocatedBytesForCurrentThread();
        foreach (var record in records)
        {
            letters.AddCopy(record, CompressionCodec.Gzip);
        }

        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 100_000);
        Assert.Equal((1, false), (letters.Count, letters.HasCopy));
    }
}
