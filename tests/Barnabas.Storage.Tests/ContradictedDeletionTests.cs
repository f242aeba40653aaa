using Barnabas.Protocol.Errors;
using Barnabas.Storage.Context;
using Barnabas.Storage.Tests.Support;

namespace Barnabas.Storage.Tests;

/// <summary>A follower has deleted five of its ten records, and is emptied by a leader that has deleted none of its own.</summary>
public sealed class ContradictedDeletionTests
{
    private const int LeaderEpoch = 3;

    private static readonly TopicPartition Partition = new("t", 0);
    private static readonly LogConfig Config = new() { SegmentBytes = 4 * Batch.Of(1).Length, RetentionMs = -1 };

    private readonly FaultyDisk _disk = new() { KeepsPower = true };

    [Theory]
    [InlineData(3, true)]
    [InlineData(4, true)] // The first segment begins here.
    [InlineData(5, true)]
    [InlineData(5, false)]
    [InlineData(8, false)]
    [InlineData(20, false)]
    public void Emptied_log_passes_on_no_deletion_wherever_the_broker_dies(long leaderStart, bool isCut)
    {
        bool isDone = false;
        for (int changes = 0; !isDone; changes++)
        {
            using var root = new TemporaryDirectory();
            using (LogManager killed = Open(root))
            {
                PartitionLog log = CreateFollower(killed);
                _disk.ChangesLeft = changes;
                log.Retention.SetDeletionOfLeader(deletedBelow: 0, LeaderEpoch);
                ErrorCode error = isCut ? log.TruncateTo(leaderStart, LeaderEpoch) : log.TruncateFullyAndStartAt(leaderStart, LeaderEpoch);
                isDone = error == ErrorCode.None && _disk.ChangesLeft > 0;
                _disk.ChangesLeft = 0;
            }

            _disk.ChangesLeft = int.MaxValue;
            RequireWholeOrWithoutDeletion(root, leaderStart, mayBeWhole: !isDone);

            // The first start has finished the change, and has left the checkpoint as it was.
            RequireWholeOrWithoutDeletion(root, leaderStart, mayBeWhole: !isDone);
        }
    }

    private static PartitionLog CreateFollower(LogManager manager)
    {
        PartitionLog log = manager.GetOrCreate(Partition, Guid.AllBitsSet, Config);
        for (int i = 0; i < 10; i++)
        {
            Assert.Equal(ErrorCode.None, log.AppendAsLeader(Batch.Of(1), leaderEpoch: 1).ErrorCode);
        }

        log.UpdateHighWatermark(10);
        Assert.Equal((ErrorCode.None, ErrorCode.None), (log.Flush(), log.DeleteRecords(5)));
        Assert.Equal(1, log.DeleteOldSegments(Batch.Time));
        manager.CheckpointLogStartOffsets();
        log.Follow(LeaderEpoch);
        return log;
    }

    /// <summary>The leader refuses the next fetch of a log that is still whole, and so contradicts the deletion again.</summary>
    private void RequireWholeOrWithoutDeletion(TemporaryDirectory root, long leaderStart, bool mayBeWhole)
    {
        using LogManager manager = Open(root);
        PartitionLog log = manager.Logs.Single();
        if (mayBeWhole && log.LogEndOffset == 10)
        {
            Assert.Equal(5, log.LogStartOffset);
            return;
        }

        Assert.Equal((leaderStart, leaderStart), (log.LogStartOffset, log.LogEndOffset));
        Assert.Equal((0, null), (log.DeletedBelow, log.Retention.Notes.Below));
    }

    private LogManager Open(TemporaryDirectory root) => LogManager.Open(new LogManagerOptions
    {
        LogDirectories = [root.Path],
        ConfigOf = static _ => Config,
        Context = new StorageContext(TimeProvider.System, new Random(7)) { Disk = _disk, Background = static _ => { } },
    });
}
