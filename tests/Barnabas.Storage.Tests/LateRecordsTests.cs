using Barnabas.Protocol.Copying;
using Barnabas.Protocol.Errors;
using Barnabas.Storage.Configuration;
using Barnabas.Storage.Management.Moving;
using Barnabas.Storage.Tests.Journaling;
using Barnabas.Storage.Tests.Support;
using Barnabas.Storage.Tests.Tiering;

namespace Barnabas.Storage.Tests;

/// <summary>Records that are older than the retention when they arrive stay for one retention time, in every copy.</summary>
public sealed class LateRecordsTests
{
    private const long Day = TimeSpan.MillisecondsPerDay;
    private const long LongAgo = Batch.Time - (8 * Day);

    private static readonly LogConfig Week = new() { KeepsLateRecords = true };

    [Theory]
    [InlineData("running")]
    [InlineData("stopped")]
    [InlineData("killed")]
    public void Late_records_stay_for_the_retention_time_after_their_append(string how)
    {
        using var fixture = new LogFixture(Week);
        fixture.Add(3, LongAgo);
        fixture.Clock.Advance(TimeSpan.FromDays(5));

        PartitionLog log = how switch
        {
            "stopped" => fixture.ReopenAfterCleanStop(),
            "killed" => fixture.OpenAfterKill(),
            _ => fixture.Log,
        };

        Assert.Equal([0, 3], StartsAround(log, Batch.Time + (7 * Day)));
        Assert.Empty(log.Arrivals);
        log.CloseHandles();
    }

    [Fact]
    public void Without_the_setting_only_timestamps_count()
    {
        using var fixture = new LogFixture(Week);
        fixture.Add(3, LongAgo);

        fixture.Log.UpdateConfig(Week with { KeepsLateRecords = false });

        Assert.Equal(3, StartAt(fixture.Log, fixture.Now));
    }

    [Fact]
    public void Punctual_records_need_no_note_and_late_ones_need_one_a_minute()
    {
        using var fixture = new LogFixture(Week);
        fixture.Add(1, fixture.Now - 60_000);
        Assert.Empty(fixture.Log.Arrivals);

        List<Arrival> noted = [];
        for (int second = 0; second < 100; second++)
        {
            fixture.Add(1, LongAgo);
            noted.Add(fixture.Log.Arrivals.Single());
            fixture.Clock.Advance(TimeSpan.FromSeconds(1));
        }

        Assert.Equal([new(0, Batch.Time), new(0, Batch.Time + 61_000)], noted.Distinct());
        Assert.Single(fixture.Files(), static name => name.Contains(".arrived-", StringComparison.Ordinal));
    }

    [Fact]
    public void Late_record_renews_a_segment_that_is_about_to_expire()
    {
        using var fixture = new LogFixture(Week);
        fixture.Add(1, fixture.Now);
        fixture.Clock.Advance(TimeSpan.FromDays(6));

        fixture.Add(1, LongAgo);

        Assert.Equal([0, 2], StartsAround(fixture.Log, fixture.Now + (7 * Day)));
    }

    [Fact]
    public void Timestamps_that_never_advance_do_not_keep_a_segment_open_across_restarts()
    {
        using var fixture = new LogFixture(Week);
        for (int day = 0; day < 10; day++)
        {
            fixture.Add(1, LongAgo);
            fixture.Clock.Advance(TimeSpan.FromDays(1));
            fixture.ReopenAfterCleanStop();
        }

        Assert.Equal([0, 8], StartsAround(fixture.Log, Batch.Time + (14 * Day)));
    }

    [Fact]
    public void Copy_expires_each_segment_with_its_original()
    {
        using var original = new LogFixture(Week);
        using var copy = new LogFixture(Week);
        original.Add(2, LongAgo);
        Assert.Equal(ErrorCode.None, original.Log.Roll());
        original.Clock.Advance(TimeSpan.FromDays(2));
        original.Add(3, LongAgo);
        copy.Clock.Advance(TimeSpan.FromDays(6));

        while (LogCopy.Next(original.Log, copy.Log, 1 << 20) is (ErrorCode.None, > 0))
        {
        }

        Assert.Equal([0, 2], StartsAround(copy.Log, Batch.Time + (7 * Day)));
        Assert.Equal([2, 5], StartsAround(copy.Log, Batch.Time + (9 * Day)));
    }

    [Fact]
    public void Copy_of_punctual_records_expires_by_their_timestamps()
    {
        using var original = new LogFixture(Week);
        using var copy = new LogFixture(Week);
        original.Add(1);
        copy.Clock.Advance(TimeSpan.FromDays(6));

        Assert.Equal(ErrorCode.None, LogCopy.Next(original.Log, copy.Log, 1 << 20).Error);

        Assert.Equal([0, 1], StartsAround(copy.Log, Batch.Time + (7 * Day)));
    }

    [Fact]
    public void Later_segments_stay_when_the_segment_with_the_note_is_deleted()
    {
        using var fixture = new LogFixture(Week with { SegmentBytes = Batch.Of(1).Length });
        fixture.Add(1, LongAgo);
        fixture.Add(1, LongAgo);

        Assert.Equal(ErrorCode.None, fixture.Log.DeleteRecords(1));

        Assert.Equal(1, StartAt(fixture.Log, fixture.Now));
        Assert.Equal([1, 2], StartsAround(fixture.Log, Batch.Time + (7 * Day)));
    }

    [Fact]
    public void Arrival_from_a_wrong_clock_is_reported_and_goes_with_its_segment()
    {
        const long Corrected = Batch.Time - (400 * Day);
        using var fixture = new LogFixture(Week);
        fixture.Add(1, Corrected - (8 * Day));
        Assert.Equal(ErrorCode.None, fixture.Log.Roll());

        Assert.Equal(0, StartAt(fixture.Log, Corrected));
        Assert.Contains(fixture.Lines.Texts, static line => line.Contains("future timestamp", StringComparison.Ordinal));

        Assert.Equal(ErrorCode.None, fixture.Log.DeleteRecords(1));
        fixture.Log.DeleteOldSegments(Corrected);
        Assert.Empty(fixture.Log.Arrivals);
    }

    [Fact]
    public void Records_after_a_cut_get_their_own_note()
    {
        using var fixture = new LogFixture(Week);
        fixture.Add(1, fixture.Now);
        Assert.Equal(ErrorCode.None, fixture.Log.Roll());
        fixture.Add(1, LongAgo);
        Assert.Equal(ErrorCode.None, fixture.Log.TruncateFullyAndStartAt(0));

        fixture.Add(1, LongAgo);

        Assert.Equal([0, 1], StartsAround(fixture.Log, Batch.Time + (7 * Day)));
    }

    [Fact]
    public void Compaction_keeps_the_last_arrival_of_the_segments_that_it_joins()
    {
        using var fixture = new LogFixture(Week with { CleanupPolicy = CleanupPolicy.Compact | CleanupPolicy.Delete });
        fixture.Add(1, LongAgo);
        Assert.Equal(ErrorCode.None, fixture.Log.Roll());
        fixture.Clock.Advance(TimeSpan.FromMinutes(10));
        fixture.Add(1, LongAgo);

        Assert.True(fixture.Log.RollAndCompact(fixture.Now));

        Assert.Equal(0, StartAt(fixture.Log, fixture.Now));
        Assert.Single(fixture.Log.Arrivals);
        Assert.Equal([0, 2], StartsAround(fixture.Log, fixture.Now + (7 * Day)));
    }

    [Fact]
    public async Task Tiered_segment_is_uploaded_with_its_arrival()
    {
        using LogFixture fixture = TieredLogSteps.Empty(TieredLogSteps.Config with { KeepsLateRecords = true });
        fixture.Add(1, LongAgo);
        Assert.Equal(ErrorCode.None, fixture.Log.Roll());

        using var lease = await fixture.Log.Tiering.LeaseAsync(0);

        Assert.Equal(Batch.Time, lease!.MaxTimestampMs);
        Assert.Equal(Batch.Time, fixture.Log.Tiering.LocalSegments()[0].ArrivedMs);
    }

    [Fact]
    public void Flush_makes_the_note_durable_although_the_journal_is_in_use()
    {
        var bench = JournalBench.Busy();
        PartitionLog log = bench.Logs[0];
        log.UpdateConfig(Week);
        bench.Clock.Advance(TimeSpan.FromMinutes(2));

        bench.Write(bench.Logs);

        Assert.Equal([log.Arrivals.Single()], new JournalBench(bench.AfterPowerCut().State).Logs[0].Arrivals);
    }

    /// <summary>The log start after a retention check at a time, and after one a millisecond later.</summary>
    private static long[] StartsAround(PartitionLog log, long timeMs) => [StartAt(log, timeMs), StartAt(log, timeMs + 1)];

    private static long StartAt(PartitionLog log, long timeMs)
    {
        log.UpdateHighWatermark(log.LogEndOffset);
        log.DeleteOldSegments(timeMs);
        return log.LogStartOffset;
    }
}
