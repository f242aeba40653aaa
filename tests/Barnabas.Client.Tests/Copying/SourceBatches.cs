using System.Text;
using Barnabas.Client.Copying;
using Barnabas.Protocol.Records;

namespace Barnabas.Client.Tests.Copying;

/// <summary>Batches as another cluster's log has them. A record's value is its offset.</summary>
internal static class SourceBatches
{
    public const long Time = 1_700_000_000_000;

    public static byte[] At(params long[] offsets) => Of(RecordBatchOptions.Default, offsets);

    public static byte[] InTransaction(long producer, params long[] offsets) =>
        Of(new RecordBatchOptions { ProducerId = producer, ProducerEpoch = 3, BaseSequence = 7, IsTransactional = true }, offsets);

    public static byte[] End(long producer, ControlRecordType outcome, long offset) =>
        ControlRecords.EndTransactionBatch(new EndTransactionMarker(outcome, 0), producer, 3, Time, offset, partitionLeaderEpoch: 40);

    /// <summary>All records have the same key.</summary>
    public static byte[] Of(RecordBatchOptions options, params long[] offsets)
    {
        using var builder = new RecordBatchBuilder(options with { BaseOffset = offsets[0], PartitionLeaderEpoch = 40 });
        foreach (long offset in offsets)
        {
            builder.AppendAt(offset, Time, "key"u8.ToArray(), Encoding.UTF8.GetBytes($"{offset}"), new RecordHeader("h", new byte[] { 1 }));
        }

        return builder.ToArray();
    }

    public static byte[] Join(params byte[][] batches) => [.. batches.SelectMany(static batch => batch)];

    public static CopyBatches After(long end, params byte[][] batches)
    {
        var copy = new CopyBatches(end, end);
        Assert.Null(copy.AddFetched(Join(batches), aborted: null));
        return copy;
    }

    /// <summary>Shows a record as its offset and a marker as <c>m</c> with its offset, and checks that no batch has a producer.</summary>
    public static List<string> Show(ReadOnlyMemory<byte> batches)
    {
        List<string> shown = [];
        while (!batches.IsEmpty)
        {
            Assert.Equal(RecordBatchFault.None, RecordBatchValidator.Check(batches.Span, out int size));
            using var records = BatchRecords.Open(batches, 1 << 20);
            RecordBatchHeader header = records.Header;
            Assert.Equal((-1L, (short)-1, -1), (header.ProducerId, header.ProducerEpoch, header.BaseSequence));
            Assert.False(header.Attributes.IsTransactional);
            foreach (var record in records)
            {
                Assert.True(header.Attributes.IsControl || Encoding.UTF8.GetString(record.ValueSpan) == $"{record.Offset}");
                shown.Add(header.Attributes.IsControl ? $"m{record.Offset}" : $"{record.Offset}");
            }

            batches = batches[size..];
        }

        return shown;
    }
}
