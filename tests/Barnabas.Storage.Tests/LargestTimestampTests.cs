using Barnabas.Storage.Configuration;
using Barnabas.Storage.Records;
using Barnabas.Storage.Tests.Support;

namespace Barnabas.Storage.Tests;

public sealed class LargestTimestampTests
{
    [Theory]
    [InlineData(1000, 1, 2, 70)]
    [InlineData(1000, 3, 3, 60)]
    [InlineData(1000, 4, 5, 50)]
    [InlineData(1000, 6, 6, 50)]
    [InlineData(120, 1, 2, 70)]
    [InlineData(120, 3, 3, 60)]
    [InlineData(120, 4, 5, 50)]
    public void Deleted_records_do_not_count(int segmentBytes, long start, long offset, long time)
    {
        using var fixture = new LogFixture(new LogConfig { SegmentBytes = segmentBytes });
        foreach (long[] times in (long[][])[[90], [10, 70, 60, 20], [50], [50], [30]])
        {
            using var builder = new Protocol.Records.RecordBatchBuilder();
            Array.ForEach(times, delta => builder.Append(Batch.Time + delta, null, new byte[1]));
            fixture.Append(builder.ToArray());
        }

        fixture.Log.DeleteRecords(start);

        TimestampOffset found = fixture.Log.FetchOffsetByTimestamp(ListOffsetsTimestamp.MaxTimestamp);
        Assert.Equal((offset, Batch.Time + time), (found.Offset, found.Timestamp));
    }

    [Fact]
    public void Batch_that_compaction_has_emptied_does_not_count()
    {
        using var fixture = new LogFixture(KeyedLog.Config);
        fixture.Log.Add(Batch.Of(1, Batch.Time + 90, producerId: 7, epoch: 0, sequence: 0));
        fixture.Log.Add(Batch.Of(1, Batch.Time + 10));

        Assert.True(fixture.Log.RollAndCompact(fixture.Now));

        Assert.Equal(1, fixture.Log.FetchOffsetByTimestamp(ListOffsetsTimestamp.MaxTimestamp).Offset);
    }

    [Fact]
    public void Search_does_not_undo_the_first_append_after_a_start()
    {
        var disk = new FaultyDisk();
        using var fixture = new LogFixture(disk: disk);
        fixture.Add(1);
        PartitionLog log = fixture.ReopenAfterCleanStop();
        int reads = 0;

        // The first read counts the entries of the index, and the second gets the last one.
        disk.HasRead = name =>
        {
            if (name.EndsWith(".timeindex", StringComparison.Ordinal) && ++reads == 2)
            {
                fixture.Add(1, Batch.Time + 50);
            }
        };
        log.FetchOffsetByTimestamp(Batch.Time);

        Assert.Equal(1, log.FetchOffsetByTimestamp(Batch.Time + 50).Offset);
    }
}
