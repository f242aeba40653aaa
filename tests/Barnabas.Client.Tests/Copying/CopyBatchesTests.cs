using System.Text;
using Barnabas.Client.Copying;
using Barnabas.Protocol.Copying;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.Records.Legacy;
using static Barnabas.Client.Tests.Copying.SourceBatches;

namespace Barnabas.Client.Tests.Copying;

public sealed class CopyBatchesTests
{
    [Fact]
    public void Aborted_batches_are_dropped_and_the_others_lose_their_producer()
    {
        byte[] fetched = Join(
            InTransaction(5, 0, 1),
            InTransaction(6, 2),
            End(5, ControlRecordType.Abort, 3),
            InTransaction(5, 4),
            End(6, ControlRecordType.Commit, 5),
            End(5, ControlRecordType.Commit, 6));
        using var copy = new CopyBatches(0, 0);

        Assert.Null(copy.AddFetched(fetched, [Aborted(5, 0)]));

        Assert.Equal(["2", "m3", "4", "m5", "m6"], Show(copy.Bytes));
        Assert.Equal((7L, 7L, 2L), (copy.End, copy.Position, copy.Records));
        Assert.Null(copy.FirstGap);
    }

    [Fact]
    public void Aborted_batches_and_markers_rule_out_records_but_the_filler_of_a_gap_does_not()
    {
        List<(long, long)> ruledOut = [];
        using var copy = new CopyBatches(0, 0) { OnWithoutRecords = (first, last) => ruledOut.Add((first, last)) };
        byte[] fetched = Join(CopyEnvelope.Marker(0), InTransaction(5, 2, 3), End(5, ControlRecordType.Abort, 4), At(5));

        Assert.Null(copy.AddFetched(fetched, [Aborted(5, 2)]));

        Assert.Equal([(2, 3), (4, 4)], ruledOut);
    }

    [Fact]
    public void Fetch_of_only_aborted_batches_moves_the_position_but_not_the_end()
    {
        using var copy = new CopyBatches(10, 10);

        Assert.Null(copy.AddFetched(InTransaction(5, 10, 11), [Aborted(5, 4)]));

        Assert.Equal((true, 10L, 12L), (copy.IsEmpty, copy.End, copy.Position));
    }

    [Fact]
    public void Compressed_records_keep_their_bytes()
    {
        byte[] batch = Of(new RecordBatchOptions { Codec = CompressionCodec.Gzip, CompressionLevel = 1, ProducerId = 9, BaseSequence = 0 }, 3, 4);

        using var copy = After(3, batch);

        Assert.Equal(["3", "4"], Show(copy.Bytes));
        Assert.Equal(batch[RecordBatchHeader.Size..], copy.Bytes[RecordBatchHeader.Size..].ToArray());
    }

    [Fact]
    public void Batch_that_begins_below_the_end_is_cut_and_keeps_its_last_offset_and_its_time()
    {
        var options = new RecordBatchOptions { Codec = CompressionCodec.Lz4, LastOffset = 9, LogAppendTime = Time + 5 };

        using var copy = After(4, At(0, 1), Of(options, 2, 3, 5, 6));

        Assert.Equal(["5", "6"], Show(copy.Bytes));
        var header = new RecordBatchHeader(copy.Bytes.Span);
        Assert.Equal((4L, 10L, Time + 5, true), (header.BaseOffset, copy.End, header.MaxTimestamp, header.Attributes.IsLogAppendTime));
    }

    [Fact]
    public void Cut_batch_without_records_becomes_a_marker()
    {
        using var copy = After(4, Of(new RecordBatchOptions { LastOffset = 9 }, 2, 3));

        Assert.Equal(["m9"], Show(copy.Bytes));
    }

    [Theory]
    [InlineData(0, CompressionCodec.None)]
    [InlineData(1, CompressionCodec.None)]
    [InlineData(0, CompressionCodec.Gzip)]
    [InlineData(1, CompressionCodec.Snappy)]
    public void Old_formats_are_converted_and_keep_their_offsets(sbyte magic, CompressionCodec codec)
    {
        using var messages = new PooledBuffer();
        using (var writer = new LegacyMessageSetWriter(magic, codec, logAppendTime: null, messages))
        {
            foreach (long offset in new long[] { 20, 21, 22 })
            {
                writer.Append(offset, Time, null, Encoding.UTF8.GetBytes($"{offset}"));
            }

            writer.Complete();
        }

        using var copy = After(21, messages.WrittenMemory.ToArray(), At(23));

        Assert.Equal(["21", "22", "23"], Show(copy.Bytes));
        Assert.Null(copy.FirstGap);
    }

    [Fact]
    public void Damaged_batch_is_named_and_never_passed()
    {
        byte[] damaged = At(2, 3);
        damaged[^1] ^= 1;
        using var copy = new CopyBatches(0, 0);

        string? error = copy.AddFetched(Join(At(0, 1), damaged, At(4)), aborted: null);

        Assert.Contains("offset 2 is damaged", error);
        Assert.Equal(["0", "1"], Show(copy.Bytes));
        Assert.Equal(2, copy.Position);
    }

    [Fact]
    public void Incomplete_last_batch_is_left_for_the_next_fetch()
    {
        using var copy = After(0, At(0, 1), At(2, 3)[..^1]);

        Assert.Equal((2L, 2L), (copy.End, copy.Position));
    }

    [Fact]
    public void Gaps_between_and_within_batches_are_reported()
    {
        using var between = After(0, At(0, 1), At(3));
        using var within = After(0, At(0, 1), At(2, 4));

        Assert.Equal(2, between.FirstGap);
        Assert.Equal(2, within.FirstGap);
    }

    [Fact]
    public void Log_start_beyond_the_end_gets_a_marker_just_below_it()
    {
        using var copy = new CopyBatches(5, 5);

        copy.SkipTo(5);
        copy.SkipTo(101);
        Assert.Null(copy.AddFetched(At(100, 101, 102), aborted: null));

        Assert.Equal(["m100", "101", "102"], Show(copy.Bytes));
        Assert.Null(copy.FirstGap);
    }

    private static FetchResponse.AbortedTransaction Aborted(long producer, long first) => new() { ProducerId = producer, FirstOffset = first };
}
