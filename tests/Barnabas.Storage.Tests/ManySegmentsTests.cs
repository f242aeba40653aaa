using Barnabas.Storage.Configuration;
using Barnabas.Storage.Segments;
using Barnabas.Storage.Tests.Support;

namespace Barnabas.Storage.Tests;

/// <summary>Neither an append nor a fetch pays for the length of a log.</summary>
public sealed class ManySegmentsTests
{
    private const int Step = SegmentRenames.MaxSegmentsInStep;

    [Fact]
    public void Retention_lets_appends_in_between_steps_that_each_survive_a_crash()
    {
        using var fixture = new LogFixture(new LogConfig { RetentionMs = 1000 });
        for (int i = 0; i < (2 * Step) + 5; i++)
        {
            fixture.Add();
            fixture.Log.Roll();
        }

        fixture.Log.UpdateHighWatermark(fixture.Log.LogEndOffset);
        fixture.Clock.Advance(TimeSpan.FromHours(1));
        List<long> starts = [];
        fixture.BetweenSteps = () =>
        {
            starts.Add(fixture.Log.LogStartOffset);
            Assert.True(Task.Run(() => fixture.Add(timestamp: fixture.Now)).Wait(TimeSpan.FromSeconds(30)));
            PartitionLog recovered = fixture.OpenAfterKill();
            Assert.Equal(LogFixture.ReadAll(fixture.Log), LogFixture.ReadAll(recovered));
            recovered.CloseHandles();
        };

        Assert.Equal((2 * Step) + 5, fixture.Log.DeleteOldSegments(fixture.Now));

        Assert.Equal([Step, 2 * Step], starts);
        Assert.Equal(2, LogFixture.ReadAll(fixture.Log).Count);
    }

    [Fact]
    public void Removing_the_first_segments_step_by_step_does_not_copy_the_others_each_time()
    {
        const int Count = 100 * Step;
        using var fixture = new LogFixture();
        LogSegment[] all = [.. Enumerable.Range(0, Count)
            .Select(n => new LogSegment(fixture.Context.OpenFiles, fixture.Root, 10L * n, fixture.Now, 0))];
        var set = new SegmentSet(all);
        long allocated = 0;
        for (int first = Step; first < Count; first += Step)
        {
            allocated -= GC.GetAllocatedBytesForCurrentThread();
            set = set.WithoutFirst(Step);
            allocated += GC.GetAllocatedBytesForCurrentThread();

            Assert.Equal(all[first..], set.All.ToArray());
            Assert.Equal((all[first], all[^1], Count - first), (set.First, set.Active, set.Count));
            Assert.Equal((-1, 0, 1), (set.Floor((10 * first) - 1), set.Floor(10 * first), set.Floor((10 * first) + 15)));
        }

        Assert.InRange(allocated, 0, 4 * Count * sizeof(long));
    }

    [Fact]
    public void Compaction_swaps_a_bounded_number_of_segments_at_a_time()
    {
        using var fixture = new LogFixture(KeyedLog.Config with { SegmentBytes = 1 << 20 });
        PartitionLog log = fixture.Log;
        for (int i = 0; i < (2 * Step) + 1; i++)
        {
            log.Put(Batch.Time, ($"k{i % 2}", $"{i}"));
            log.Roll();
        }

        Assert.True(log.RollAndCompact(fixture.Now));
        Assert.Equal(4, log.SegmentCount);
        Assert.Equal([(63, "k1", "63"), (64, "k0", "64")], log.Committed());

        log.Put(Batch.Time, ("k0", "last"));
        Assert.True(log.RollAndCompact(fixture.Now));
        Assert.Equal(2, log.SegmentCount);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(40)]
    public void Search_for_aborts_skips_what_it_has_passed_and_misses_none(int abortEvery)
    {
        const int Count = 700, Late = 600;
        using var fixture = new LogFixture();
        LogSegment[] segments = [.. Enumerable.Range(0, Count)
            .Select(n => new LogSegment(fixture.Context.OpenFiles, fixture.Root, 10L * n, fixture.Now, 0))];
        List<AbortedTransaction> all = [];
        for (int n = 1; n < Late && abortEvery > 0; n += abortEvery)
        {
            Abort(n, new AbortedTransaction(n, 10 * n, (10 * n) + 1, LastStableOffset: 0));
        }

        Abort(Late, new AbortedTransaction(0, 0, 10 * Late, LastStableOffset: 0));
        var search = new AbortSearch(segments);
        search.Collect(0, 0, 5, []);
        Abort(Count - 1, new AbortedTransaction(1, 2, 10 * Count, 10 * Count));

        Assert.InRange(search.Collect(0, 0, 5, []), 1, 64);
        for (int n = 0; n < Count; n += 13)
        {
            long from = 10 * n, end = from + 15;
            List<AbortedTransaction> found = [];
            search.Collect(n, from, end, found);
            Assert.Equal(all.Where(one => one.LastOffset >= from && one.FirstOffset < end), found);
        }

        Array.ForEach(segments, static segment => segment.Close());

        void Abort(int segment, AbortedTransaction transaction)
        {
            all.Add(transaction);
            segments[segment].TransactionIndex.Append(transaction);
        }
    }
}
