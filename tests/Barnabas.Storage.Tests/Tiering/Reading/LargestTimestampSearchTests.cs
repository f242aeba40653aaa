using Barnabas.Storage.Checkpoints;
using Barnabas.Storage.Records;
using Barnabas.Storage.Tests.Support;
using Barnabas.Storage.Tiering.Cache;
using Barnabas.Storage.Tiering.Catalog;
using Barnabas.Storage.Tiering.Stores;
using static Barnabas.Storage.Tests.Tiering.Reading.ReaderBench;

namespace Barnabas.Storage.Tests.Tiering.Reading;

/// <summary>What the search costs, and how it fails. <see cref="RemoteReadModelTests"/> compares its answers.</summary>
public sealed class LargestTimestampSearchTests
{
    [Theory]
    [InlineData(400)]
    [InlineData(300)]
    public void Only_the_indexes_and_one_chunk_of_the_best_segment_are_downloaded(int end)
    {
        using var bench = new ReaderBench();
        bench.Upload(Batches(0, 200));
        bench.Upload(Batches(200, 200));

        Assert.Equal(end - 1, bench.FindLargest(0, end).Offset);

        Assert.Equal((1, 3), (bench.Store.Count(StoreCall.Get), bench.Store.Count(StoreCall.Read)));
    }

    [Fact]
    public void Time_of_a_file_is_no_answer_and_its_segment_is_not_scanned()
    {
        using var bench = new ReaderBench();
        bench.Upload(Batches(0, 1));
        UploadWithoutIndexes(bench, 1, static _ => -1);

        Assert.Equal(TimestampOffset.None, bench.FindLargest(1, 201));
        Assert.Equal(Chunk, bench.Reader.Counters.DownloadedBytes);
        Assert.Equal(0, bench.FindLargest(0, 201).Offset);
    }

    [Fact]
    public void Scan_continues_after_a_failure_and_is_not_repeated()
    {
        using var bench = new ReaderBench(static options => options with { LogDirectories = [] });
        UploadWithoutIndexes(bench, 0, static offset => Batch.Time - offset);
        bench.Store.Outcome = (_, _) => bench.Store.Count(StoreCall.Read) == 19 ? StoreOutcome.Fail : StoreOutcome.Succeed;
        Assert.Throws<ObjectStoreException>(() => bench.FindLargest(1, 200));
        bench.Store.Heal();

        for (int i = 0; i < 2; i++)
        {
            bench.Pass(RemoteCache.MaxIdleTime);
            Assert.Equal(1, bench.FindLargest(1, 200).Offset);
        }

        Assert.InRange(bench.Store.Count(StoreCall.Read), 25, 30);
    }

    [Fact]
    public void Catalog_alone_rules_out_many_segments_but_not_a_gap()
    {
        int count = Tier.Choose(1000, 1000, 100_000);
        using var bench = new ReaderBench();
        RemoteSegment first = bench.Upload(Batches(0, 1));
        RemoteLog log = Enumerable.Range(1, count - 1).Aggregate(
            bench.Log, (before, i) => before.With(null, first with { StartOffset = i, EndOffset = i, MaxTimestampMs = i }));

        Assert.Equal(TimestampOffset.None, Find(count));
        Assert.Throws<ObjectStoreException>(() => Find(count + 1));
        Assert.Equal(0, bench.Store.Count(StoreCall.Get));

        TimestampOffset Find(long end) => bench.Finish(bench.Reader.FindLargestTimestampAsync(log, bench.History, count, 0, end, default));
    }

    /// <summary>200 batches in 25 chunks, with <see cref="Batch.Time"/> in the catalog.</summary>
    private static void UploadWithoutIndexes(ReaderBench bench, int start, Func<int, long> timestampOf)
    {
        var batches = Enumerable.Range(start, 200).Select(i => Batch.Of(timestamp: timestampOf(i), valueSize: 430, baseOffset: i));
        var files = new SegmentFiles
        {
            Log = ObjectContent.Of(Join(batches)),
            OffsetIndex = default,
            TimeIndex = default,
            TransactionIndex = default,
            EndState = new SegmentEndState("producers"u8.ToArray(), "epochs"u8.ToArray()),
        };
        bench.Upload(files, start, start + 199, [new EpochEntry(0, start)], Batch.Time);
    }
}
