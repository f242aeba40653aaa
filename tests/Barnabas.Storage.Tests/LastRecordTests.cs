using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using Barnabas.Storage.Configuration;
using Barnabas.Storage.Context;
using Barnabas.Storage.Management;
using Barnabas.Storage.Records;

namespace Barnabas.Storage.Tests;

public sealed class LastRecordTests
{
    /// <summary>The log has offset 2 in epoch 1 and offset 6 in epoch 4. Compaction has removed the others.</summary>
    [Theory]
    [InlineData(2, 1, false, true)]
    [InlineData(4, 1, false)]
    [InlineData(2, 0, true)]
    [InlineData(2, 2, true)]
    [InlineData(1, 0, false)]
    [InlineData(4, 3, false)]
    [InlineData(4, 0, true)]
    [InlineData(9, 4, false)]
    [InlineData(9, 3, true)]
    public void Gap_of_a_compacted_log_proves_no_record_and_contradicts_only_earlier_epochs(long offset, int epoch, bool isContradicted, bool isIn = false)
    {
        using var root = new TemporaryDirectory();
        var storage = new StorageContext(TimeProvider.System, new Random(1));
        using var logs = LogManager.Open(new LogManagerOptions { LogDirectories = [root.Combine("a")], Context = storage });
        PartitionLog log = logs.GetOrCreate(new TopicPartition("t", 0), Guid.AllBitsSet, new LogConfig { CleanupPolicy = CleanupPolicy.Compact });
        foreach (var (baseOffset, leaderEpoch) in new[] { (2, 1), (6, 4) })
        {
            using var batch = new RecordBatchBuilder(new RecordBatchOptions { BaseOffset = baseOffset, PartitionLeaderEpoch = leaderEpoch });
            batch.Append(1, new byte[1], new byte[1]);
            Assert.Equal(ErrorCode.None, log.AppendAsFollower(batch.ToArray()).ErrorCode);
        }

        var last = new LastRecord(offset, epoch);
        Assert.Equal((isContradicted, isIn), (last.IsContradictedBy(log), last.IsIn(log)));
    }

    [Theory]
    [InlineData(0, true)]
    [InlineData(0xFF, false)]
    public void Only_zeros_may_follow_the_last_readable_batch_of_a_log_that_is_given_up(byte filler, bool isProven)
    {
        using var root = new TemporaryDirectory();
        var storage = new StorageContext(TimeProvider.System, new Random(1));
        using var logs = LogManager.Open(new LogManagerOptions { LogDirectories = [root.Combine("a")], Context = storage });
        PartitionLog log = logs.GetOrCreate(new TopicPartition("t", 0), Guid.AllBitsSet, new LogConfig());
        using var batch = new RecordBatchBuilder(new RecordBatchOptions { BaseOffset = 0, PartitionLeaderEpoch = 1 });
        batch.Append(1, new byte[1], new byte[1]);
        byte[] bytes = batch.ToArray();
        Assert.Equal(ErrorCode.None, log.AppendAsFollower(bytes).ErrorCode);
        string kept = Directory.CreateDirectory(root.Combine("kept")).FullName;
        File.WriteAllBytes(Path.Combine(kept, "00000000000000000000.log"), [.. bytes, .. new byte[100_000], filler]);

        Assert.Equal(isProven, LastRecord.In(storage.Disk, kept)!.Value.IsIn(log));
    }
}
