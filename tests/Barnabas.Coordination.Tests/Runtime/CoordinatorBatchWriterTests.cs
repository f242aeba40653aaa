using Barnabas.Coordination.Groups;
using Barnabas.Coordination.Groups.Offsets;
using Barnabas.Coordination.Runtime;
using Barnabas.Protocol.Records;

namespace Barnabas.Coordination.Tests.Runtime;

public sealed class CoordinatorBatchWriterTests
{
    [Theory]
    [InlineData(CompressionCodec.None, 9, true)]
    [InlineData(CompressionCodec.None, 100, false)]
    [InlineData(CompressionCodec.Gzip, 100, true)]
    [InlineData(CompressionCodec.Gzip, 1000, false)]
    public void Encoding_stops_once_the_records_cannot_fit(CompressionCodec compression, int records, bool fits)
    {
        using var writer = new CoordinatorBatchWriter(GroupRecordTypes.Codec, compression);
        var decision = new Decision(0, topics: null!) { MaxBatchBytes = 10_000 };
        string group = new('g', 1000);
        for (int partition = 0; partition < records; partition++)
        {
            decision.Append(OffsetRecords.Tombstone(new(group, "orders", partition)));
        }

        Assert.Equal(fits, writer.Write(decision).HasValue);
    }

    [Theory]
    [InlineData(9, CompressionCodec.None)]
    [InlineData(500, CompressionCodec.Zstd)]
    [InlineData(1000, null)]
    public void Only_a_batch_that_would_not_fit_is_compressed(int records, CompressionCodec? stored)
    {
        using var writer = new CoordinatorBatchWriter(GroupRecordTypes.Codec, CompressionCodec.None) { MaxUncompressedBytes = 1_000_000 };
        var decision = new Decision(0, topics: null!) { MaxBatchBytes = 10_000 };
        string group = new('g', 1000);
        for (int partition = 0; partition < records; partition++)
        {
            decision.Append(OffsetRecords.Tombstone(new(group, "orders", partition)));
        }

        Assert.Equal(stored, writer.Write(decision) is { } batch ? new RecordBatchHeader(batch.Span).Attributes.Codec : null);
    }
}
