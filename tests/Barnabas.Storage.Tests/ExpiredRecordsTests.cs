using Barnabas.Protocol.Errors;
using Barnabas.Storage.Compaction;
using Barnabas.Storage.Configuration;
using Barnabas.Storage.Records;
using Barnabas.Storage.Tests.Support;

namespace Barnabas.Storage.Tests;

/// <summary>Records become unreadable soon after they expire, and never before, wherever their segment ends.</summary>
public sealed class ExpiredRecordsTests
{
    private const long Minute = TimeSpan.MillisecondsPerMinute;
    private const long Hour = TimeSpan.MillisecondsPerHour;
    private const long Day = TimeSpan.MillisecondsPerDay;

    private static readonly LogConfig TwoDays = new() { RetentionMs = 2 * Day, KeepsLateRecords = true, IndexIntervalBytes = 300 };

    [Theory]
    [InlineData("punctual", 2 * Day)]
    [InlineData("punctual", Hour)]
    [InlineData("segment.ms", 2 * Day)]
    [InlineData("late", 2 * Day)]
    [InlineData("sometimes late", 2 * Day)]
    [InlineData("compacted", 2 * Day)]
    public void Records_leave_between_their_expiry_and_a_tenth_later(string kind, long retentionMs)
    {
        long step = retentionMs / 30;
        using var fixture = Leader(TwoDays with
        {
            RetentionMs = retentionMs,
            RetentionCheckMs = step,
            RollsForRetention = kind != "segment.ms",
            CleanupPolicy = kind == "compacted" ? CleanupPolicy.Compact | CleanupPolicy.Delete : CleanupPolicy.Delete,
            MinCleanableDirtyRatio = 0,
        });
        List<long> appended = [];
        for (int i = 0; i < 70; i++)
        {
            bool isLate = kind == "late" || (kind == "sometimes late" && i % 7 == 6);
            fixture.Log.Put(isLate ? Batch.Time - (9 * Day) : fixture.Now, ($"k{i}", "v"));
            appended.Add(fixture.Now);
            fixture.Clock.Advance(TimeSpan.FromMilliseconds(step));
            if (kind == "compacted" && i % 10 == 9 && fixture.Log.Dirty(fixture.Now) is { } dirty)
            {
                Assert.True(fixture.Log.TryCompact(dirty, CompactionOptions.Default, CancellationToken.None));
            }

            long start = Check(fixture);

            Assert.InRange(start, OlderThan(retentionMs * 11 / 10), OlderThan(retentionMs));
        }

        int OlderThan(long age) => appended.Count(time => fixture.Now - time > age);
    }

    [Fact]
    public void Lower_retention_applies_within_the_segment_and_outlasts_a_restart()
    {
        using var fixture = Leader(TwoDays with { RetentionMs = -1 });
        AddDaily(fixture, days: 5);
        string[] files = fixture.Files();

        fixture.Log.UpdateConfig(TwoDays);

        Assert.Equal(3, Check(fixture));
        Assert.Equal(files, fixture.Files());
        Assert.Equal([3, 4], LogFixture.ReadAll(fixture.ReopenAfterCleanStop()).Select(static record => record.Offset));
    }

    [Theory]
    [InlineData("follows")]
    [InlineData("is paused")]
    [InlineData("has provisional settings")]
    [InlineData("is a mirror")]
    [InlineData("is only compacted")]
    public void Start_stays_in_a_log_that(string does)
    {
        using var fixture = Leader(TwoDays);
        AddDaily(fixture, days: 5);
        fixture.Log.UpdateConfig(TwoDays with
        {
            IsCleanupPaused = does == "is paused",
            IsProvisional = does == "has provisional settings",
            MirrorId = does == "is a mirror" ? 1 : null,
            CleanupPolicy = does == "is only compacted" ? CleanupPolicy.Compact : CleanupPolicy.Delete,
        });
        if (does == "follows")
        {
            fixture.Log.Follow(leaderEpoch: 1);
        }

        Assert.Equal(0, Check(fixture));
    }

    [Fact]
    public void Open_transaction_keeps_its_records_until_it_ends()
    {
        using var fixture = Leader(TwoDays);
        fixture.Add(1, fixture.Now);
        fixture.Log.Add(Batch.Of(1, fixture.Now, producerId: 7, epoch: 0, sequence: 0, transactional: true), AppendOrigin.Coordinator);
        AddDaily(fixture, days: 4);

        Assert.Equal(1, Check(fixture));
        fixture.Log.Add(Batch.Marker(commit: true, producerId: 7, epoch: 0, timestamp: fixture.Now), AppendOrigin.Coordinator);
        Assert.Equal(4, Check(fixture));
    }

    [Fact]
    public void Expired_record_behind_a_recent_one_stays()
    {
        using var fixture = Leader(TwoDays with { KeepsLateRecords = false, IndexIntervalBytes = 1 });
        foreach (int age in (int[])[4, 5, 1, 6, 3, 0])
        {
            fixture.Add(1, fixture.Now - (age * Day));
        }

        Assert.Equal(2, Check(fixture));
    }

    [Fact]
    public void Idle_log_is_read_once_and_keeps_no_file_open()
    {
        var disk = new FaultyDisk();
        using var fixture = new LogFixture(TwoDays with { RollsForRetention = true }, disk);
        fixture.Add(1, fixture.Now);
        Assert.Equal(ErrorCode.None, fixture.ReopenAfterCleanStop().BeginLeaderEpoch(0));
        fixture.Log.UpdateHighWatermark(1);
        (int open, string[] files) = (disk.NowOpen, fixture.Files());
        Check(fixture);
        Assert.Equal(open, disk.NowOpen);

        disk.Using = static path => Assert.Fail($"{path} was used.");
        fixture.Clock.Advance(TimeSpan.FromDays(1));
        Assert.Equal(0, Check(fixture));

        disk.Using = null;
        Assert.Equal(files, fixture.Files());
    }

    [Theory]
    [InlineData(2 * Day, Hour, false, 4, 6)]
    [InlineData(10 * Minute, 3 * Minute, false, 3, 4)]
    [InlineData(2 * Day, Hour, true, 16, 24)]
    public void Segments_span_a_part_of_the_retention(long retentionMs, long step, bool isTiered, int fewest, int most)
    {
        LogConfig config = TwoDays with { RetentionMs = retentionMs, RollsForRetention = true, Tiering = isTiered ? new TieringConfig() : null };
        using var fixture = Leader(config);
        for (int i = 0; i < 48; i++)
        {
            fixture.Add(1, fixture.Now);
            fixture.Clock.Advance(TimeSpan.FromMilliseconds(step));
        }

        Assert.InRange(fixture.Log.SegmentCount, fewest, most);
    }

    [Fact]
    public void Import_of_old_timestamps_rolls_no_more_than_before()
    {
        using var fixture = Leader(TwoDays with { RetentionMs = Hour, RollsForRetention = true });
        for (int hours = 100; hours > 2; hours--)
        {
            fixture.Add(1, fixture.Now - (hours * Hour));
        }

        Assert.Equal(1, fixture.Log.SegmentCount);
    }

    private static LogFixture Leader(LogConfig config)
    {
        var fixture = new LogFixture(config);
        Assert.Equal(ErrorCode.None, fixture.Log.BeginLeaderEpoch(0));
        return fixture;
    }

    /// <summary>Ends one day after the last record.</summary>
    private static void AddDaily(LogFixture fixture, int days)
    {
        for (int day = 0; day < days; day++)
        {
            fixture.Add(1, fixture.Now);
            fixture.Clock.Advance(TimeSpan.FromDays(1));
        }
    }

    private static long Check(LogFixture fixture)
    {
        fixture.Log.DeleteOldSegments(fixture.Now);
        fixture.Log.Retention.SkipExpired(fixture.Now);
        return fixture.Log.LogStartOffset;
    }
}
