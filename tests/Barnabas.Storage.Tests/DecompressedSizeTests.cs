using System.Buffers.Binary;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using Barnabas.Storage.Configuration;
using Barnabas.Storage.Logs;
using Barnabas.Storage.Records;
using Barnabas.Storage.Tests.Support;

namespace Barnabas.Storage.Tests;

public sealed class DecompressedSizeTests
{
    [Theory]
    [InlineData(CompressionCodec.Gzip)]
    [InlineData(CompressionCodec.Zstd)]
    public void The_declared_size_is_that_of_the_uncompressed_records(CompressionCodec codec) => Assert.Equal(
        (ulong)(Batch.Of(3, valueSize: 100_000).Length - RecordBatchHeader.Size), DeclaredSize.Of(Batch.Of(3, codec: codec, valueSize: 100_000)));

    [Theory]
    [InlineData(BatchOpener.MaxBytes, ErrorCode.None)]
    [InlineData(BatchOpener.MaxBytes + 1, ErrorCode.MessageTooLarge)]
    public void A_batch_that_declares_more_than_readers_accept_is_refused_unopened(int declared, ErrorCode expected)
    {
        using var fixture = new LogFixture(new LogConfig { ChecksEveryRecord = false });
        byte[] value = new byte[600_000];
        new Random(1).NextBytes(value);
        using RecordBatchBuilder builder = new(new() { Codec = CompressionCodec.Gzip });
        builder.Append(fixture.Now, null, value);
        byte[] batch = builder.ToArray();
        BinaryPrimitives.WriteInt32LittleEndian(batch.AsSpan(^4..), declared);
        RecordBatchStamp.RenewCrc(batch);

        Assert.Equal(expected, fixture.Log.AppendAsLeader(batch, 0).ErrorCode);
    }

    [Theory]
    [InlineData(CompressionCodec.Lz4, 900, ErrorCode.None)]
    [InlineData(CompressionCodec.Lz4, 1000, ErrorCode.InvalidRecord)]
    [InlineData(CompressionCodec.None, 1000, ErrorCode.None)]
    public void The_limit_for_records_applies_to_each_record_of_a_compressed_batch(CompressionCodec codec, int valueSize, ErrorCode expected)
    {
        using var fixture = new LogFixture(new LogConfig { MaxDecompressedMessageBytes = 1000 });

        Assert.Equal(expected, fixture.Log.AppendAsLeader(Batch.Of(5, codec: codec, valueSize: valueSize), 0).ErrorCode);
    }
}
