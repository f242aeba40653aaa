using Barnabas.Protocol.Errors;
using Barnabas.Storage.Configuration;
using Barnabas.Storage.Context;
using Barnabas.Storage.Management;
using Barnabas.Storage.Records;
using Barnabas.Storage.Tests.Support;

namespace Barnabas.Storage.Tests;

/// <summary>What a follower knows after a crash, if it had deleted five of its ten records before it was emptied.</summary>
public sealed class EmptiedLogTests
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
    public void Emptied_log_passes_on_no_deletion_that_its_leader_contradicts_wherever_the_broker_dies(long leaderStart, bool isCut)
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

    [Fact]
    public void Emptied_log_still_passes_on_the_retention_that_its_leader_confirms()
    {
        using var root = new TemporaryDirectory();
        using (LogManager killed = Open(root))
        {
            PartitionLog log = CreateFollower(killed);
            log.UpdateConfig(Config with { RetentionBytes = 2 * Batch.Of(1).Length });
            Assert.Equal(1, log.DeleteOldSegments(Batch.Time));
            log.Retention.SetDeletionOfLeader(deletedBelow: 8, LeaderEpoch);
            Assert.Equal(ErrorCode.None, log.TruncateTo(8, LeaderEpoch));
        }

        using LogManager manager = Open(root);

        Assert.Equal(8, manager.Logs.Single().DeletedBelow);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Log_that_retention_has_emptied_knows_its_last_epoch_after_a_crash(bool isCommitted)
    {
        using var root = new TemporaryDirectory();
        using (LogManager killed = Open(root))
        {
            PartitionLog log = CreateFollower(killed);
            log.UpdateConfig(Config with { RetentionMs = 1 });
            if (!isCommitted)
            {
                log.BeginLeaderEpoch(LeaderEpoch - 1);
                Assert.Equal(ErrorCode.None, log.AppendAsLeader(Batch.Of(1), LeaderEpoch - 1).ErrorCode);
                log.Follow(LeaderEpoch);
                killed.Directories[0].Room.OnRefused(bytes: 1);
                log.Retention.GiveUpIfFull(offset: 11, LeaderEpoch);
            }

            log.DeleteOldSegments(Batch.Time + 1000);
        }

        using LogManager manager = Open(root);
        PartitionLog loaded = manager.Logs.Single();
        loaded.UpdateConfig(Config);

        Assert.Equal(isCommitted ? (1, null) : (null, LeaderEpoch - 1), (loaded.Retention.Notes.EmptiedInEpoch, loaded.DroppedEnd?.Epoch));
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
        log.UpdateConfig(Config);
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
        ConfigOf = static _ => Config with { IsProvisional = true },
        Context = new StorageContext(TimeProvider.System, new Random(7)) { Disk = _disk, Background = static _ => { } },
    });
}
