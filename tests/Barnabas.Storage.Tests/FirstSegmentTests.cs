using Barnabas.Protocol.Errors;
using Barnabas.Storage.Configuration;
using Barnabas.Storage.Context;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Management;
using Barnabas.Storage.Records;
using Barnabas.Storage.Tests.Support;
using Barnabas.Storage.Tests.Tiering;

namespace Barnabas.Storage.Tests;

/// <summary>Where a log starts after a restart, and which of its missing records were deleted on purpose.</summary>
public sealed class FirstSegmentTests : IDisposable
{
    private const long Hour = 3600_000;

    private static readonly Guid TopicId = new("01234567-89ab-cdef-0123-456789abcdef");
    private static readonly LogConfig Config = new()
    {
        SegmentBytes = Batch.Of(1).Length,
        RetentionMs = Hour,
        MessageTimestampAfterMaxMs = long.MaxValue,
    };

    private readonly TemporaryDirectory _root = new();
    private readonly List<PartitionEvent> _events = [];

    private string Checkpoint => _root.Combine("log-start-offset-checkpoint");

    public void Dispose() => _root.Dispose();

    [Theory]
    [InlineData(2, 1, true)]
    [InlineData(5, 1, true)]
    [InlineData(5, 3, true)]
    [InlineData(5, 1, false)]
    public void Missing_first_segments_get_one_warning_and_never_count_as_deleted(int segments, int missing, bool isClean)
    {
        using (LogManager first = Open())
        {
            Fill(first, segments);
            if (isClean)
            {
                first.Shutdown(1);
            }
        }

        for (int offset = 0; offset < missing; offset++)
        {
            Delete($"{offset:D20}.log");
        }

        for (int start = 0; start < 2; start++)
        {
            using LogManager manager = Open();
            PartitionLog log = manager.Logs.Single();
            Assert.Single(_events.OfType<LogEvent.StartsLater>());
            Assert.Null(log.Damage.From);
            Assert.Equal((0L, missing, segments, false), (log.DeletedBelow, log.LogStartOffset, log.LogEndOffset, log.WasDamaged));
            manager.Shutdown(1);
        }
    }

    [Fact]
    public void Retention_that_is_killed_at_any_step_is_no_loss()
    {
        int steps = 0;
        for (bool isKilled = true; isKilled; steps++)
        {
            var disk = new FaultyDisk(FileDisk.Instance) { KeepsPower = true };
            using (LogManager first = Open(disk))
            {
                PartitionLog log = Fill(first, 5);
                log.UpdateHighWatermark(2);
                disk.ChangesLeft = steps;
                log.DeleteOldSegments(Batch.Time + (2 * Hour));
                isKilled = disk.ChangesLeft <= 0;
            }

            using (LogManager second = Open())
            {
                Assert.Empty(_events.OfType<LogEvent.StartsLater>());
                Assert.Equal((5L, false), (second.Logs.Single().LogEndOffset, second.Logs.Single().WasDamaged));
            }

            Array.ForEach(Directory.GetFiles(_root.Path), File.Delete);
            Directory.Delete(_root.Combine("t-0"), recursive: true);
        }

        Assert.InRange(steps, 6, 50);
    }

    [Fact]
    public void Retention_is_no_loss_without_its_checkpoint()
    {
        using (LogManager first = Open())
        {
            PartitionLog log = Fill(first, 5);
            log.UpdateHighWatermark(2);
            Assert.Equal(2, log.DeleteOldSegments(Batch.Time + (2 * Hour)));
        }

        // The note of the chain has the size of the two closed segments that are left.
        Assert.Single(Directory.GetFiles(_root.Combine("t-0"), $"{4:D20}.chain-2-{2 * Config.SegmentBytes}.deleted"));
        File.Delete(Checkpoint);
        RequireIntactFrom(2);
    }

    [Fact]
    public void Retention_by_other_software_is_no_loss()
    {
        using (LogManager first = Open())
        {
            Fill(first, 3);
            first.Shutdown(1);
        }

        Delete("*.deleted");
        Delete($"{0:D20}*");

        RequireIntactFrom(1);
    }

    [Fact]
    public void Segment_below_the_log_start_is_no_loss()
    {
        using (LogManager first = Open())
        {
            Fill(first, 3);
            first.Shutdown(1);
        }

        File.WriteAllText(Checkpoint, "0\n1\nt 0 1\n");
        Delete($"{0:D20}.log");

        RequireIntactFrom(1);
        File.Delete(Checkpoint);
        RequireIntactFrom(1);
    }

    [Fact]
    public void Tiered_log_gets_no_hole_that_would_hide_its_remote_records()
    {
        using (LogManager first = Open())
        {
            Fill(first, 3).UpdateConfig(TieredLogSteps.Config);
            first.Shutdown(1);
        }

        Delete($"{0:D20}.log");
        using LogManager manager = Open();

        Assert.False(manager.Logs.Single().WasDamaged);
    }

    [Fact]
    public void Deleted_records_stay_deleted_after_a_kill()
    {
        using (LogManager first = Open())
        {
            PartitionLog log = Fill(first, 5);
            log.UpdateHighWatermark(5);
            Assert.Equal(ErrorCode.None, log.DeleteRecords(1));

            // An operator cleans up, which takes the note that the next deletion would rename.
            Delete("*.deleted");
            Assert.Equal(ErrorCode.None, log.DeleteRecords(3));
        }

        File.Delete(Checkpoint);
        RequireIntactFrom(3);
    }

    [Fact]
    public void Deletion_does_not_cover_the_records_that_follow_a_cut_below_it()
    {
        using (LogManager first = Open())
        {
            PartitionLog log = Fill(first, 5);
            log.UpdateHighWatermark(5);
            log.DeleteRecords(4);
            log.TruncateTo(2);
            Fill(first, 5);
        }

        RequireIntactFrom(2);
    }

    private static PartitionLog Fill(LogManager manager, int segments)
    {
        PartitionLog log = manager.GetOrCreate(new TopicPartition("t", 0), TopicId, Config);
        for (int i = 0; i < segments; i++)
        {
            Assert.Equal(ErrorCode.None, log.AppendAsLeader(Batch.Of(1, Batch.Time), 0).ErrorCode);
        }

        Assert.Equal(ErrorCode.None, log.Flush());
        return log;
    }

    private void RequireIntactFrom(long start)
    {
        using LogManager manager = Open();
        PartitionLog log = manager.Logs.Single();
        Assert.Empty(_events.OfType<LogEvent.StartsLater>());
        Assert.Equal((start, false), (log.LogStartOffset, log.WasDamaged));
        Assert.Null(log.Damage.From);
        manager.Shutdown(1);
    }

    private void Delete(string pattern) => Array.ForEach(Directory.GetFiles(_root.Combine("t-0"), pattern), File.Delete);

    private LogManager Open(IDisk? disk = null) => LogManager.Open(new LogManagerOptions
    {
        LogDirectories = [_root.Path],
        ConfigOf = static _ => Config,
        Context = new StorageContext(TimeProvider.System, new Random(7))
        {
            Disk = disk ?? FileDisk.Instance,
            Background = static _ => { },
            OnEvent = _events.Add,
        },
        RecoveryThreadsPerDirectory = 1,
    });
}
