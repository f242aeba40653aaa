using Barnabas.Protocol.Records;
using Barnabas.Storage.Compaction;
using Barnabas.Storage.Configuration;
using Barnabas.Storage.Management;
using Barnabas.Storage.Records;
using Barnabas.Storage.Tests.Support;

namespace Barnabas.Storage.Tests.Compaction;

/// <summary>The cleaner closes an active segment itself: that of a coordinator's log, and one that has reached its lag.</summary>
public sealed class EarlyRollTests : IDisposable
{
    private const int Megabyte = LogCompaction.MinRolledBytes;

    private static readonly LogConfig Config = new() { CleanupPolicy = CleanupPolicy.Compact, RollsForCompaction = true };
    private static readonly string Value = new('x', Megabyte / 10);

    private readonly TemporaryDirectory _directory = new();
    private readonly LogFixture _fixture = new();
    private readonly LogManager _manager;
    private readonly PartitionLog _log;

    public EarlyRollTests()
    {
        _manager = LogManager.Open(
            new LogManagerOptions { LogDirectories = [_directory.Path], Context = _fixture.Context, ConfigOf = static _ => Config });
        _log = _manager.GetOrCreate(new TopicPartition("t", 0), Guid.Empty, Config);
    }

    private int SegmentFiles => Directory.GetFiles(_log.DirectoryPath, "*.log").Length;

    public void Dispose()
    {
        _manager.Dispose();
        _fixture.Dispose();
        _directory.Dispose();
    }

    [Theory]
    [InlineData(true, 30, 1)]
    [InlineData(true, 9, 9)]
    [InlineData(false, 30, 30)]
    public void History_of_more_than_a_megabyte_is_compacted_without_a_further_append(bool rolls, int written, int left)
    {
        _log.UpdateConfig(Config with { RollsForCompaction = rolls });
        Write(written, static _ => "key");

        Clean();

        Assert.Equal(left, _log.Committed().Count);
    }

    [Theory]
    [InlineData(0.5)]
    [InlineData(0.01)]
    public void Large_state_is_rewritten_only_after_as_much_history(double ratio)
    {
        _log.UpdateConfig(Config with { MinCleanableDirtyRatio = ratio });
        Write(30, static number => $"key-{number}");
        Clean();

        Write(20, static _ => "key-0");
        Clean();
        Assert.Equal(50, _log.Committed().Count);

        Write(20, static _ => "key-0");
        Clean();
        Assert.Equal(30, _log.Committed().Count);
    }

    [Fact]
    public void Small_segments_do_not_pile_up_behind_an_open_transaction()
    {
        var open = new RecordBatchOptions { ProducerId = 7, ProducerEpoch = 0, BaseSequence = 0, IsTransactional = true };
        _log.Add(KeyedLog.BatchOf(open, Batch.Time, ("key", "open")));

        for (int pass = 0; pass < 4; pass++)
        {
            Write(11, static _ => "key");
            Clean();
        }

        Assert.Equal(2, SegmentFiles);
    }

    [Fact]
    public void Log_whose_cleanup_is_paused_keeps_its_segment()
    {
        _log.UpdateConfig(Config with { IsCleanupPaused = true });
        Write(11, static _ => "key");

        Clean();

        Assert.Equal(1, SegmentFiles);
    }

    [Fact]
    public void Log_keeps_its_history_for_a_replica_that_is_behind()
    {
        Write(11, static _ => "key");

        _manager.CompactNext(new CompactionOptions { MayExpire = static _ => false }, TestContext.Current.CancellationToken);

        Assert.Equal(11, _log.Committed().Count);
    }

    [Theory]
    [InlineData(-1_000_000_000)]
    [InlineData(0)]
    [InlineData(1_000_000)]
    public void Tombstone_erases_in_a_quiet_log_after_the_maximum_lag_whatever_its_timestamp(long skewMs)
    {
        _log.UpdateConfig(Config with { RollsForCompaction = false, MaxCompactionLagMs = 5000, MinCleanableDirtyRatio = 1 });
        _log.Put(_fixture.Now + skewMs, ("ann", "address"), ("bob", "address"));
        _log.Put(_fixture.Now + skewMs, ("ann", null));

        _fixture.Clock.Advance(TimeSpan.FromMilliseconds(5000));
        Clean();
        Assert.Equal((3, 1), (_log.Committed().Count, SegmentFiles));

        _fixture.Clock.Advance(TimeSpan.FromMilliseconds(1));
        Clean();
        Assert.Equal((2, 2), (_log.Committed().Count, SegmentFiles));

        _fixture.Clock.Advance(TimeSpan.FromHours(1));
        Clean();
        Assert.Equal(2, SegmentFiles);
    }

    private void Write(int records, Func<int, string> keyOf)
    {
        for (int number = 0; number < records; number++)
        {
            _log.Put(Batch.Time, (keyOf(number), Value));
        }
    }

    private void Clean()
    {
        for (int runs = 0; _manager.CompactNext(CompactionOptions.Default, TestContext.Current.CancellationToken); runs++)
        {
            Assert.InRange(runs, 0, 2);
        }
    }
}
