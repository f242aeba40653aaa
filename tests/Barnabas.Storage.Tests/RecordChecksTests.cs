using System.Buffers.Binary;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using Barnabas.Storage.Configuration;
using Barnabas.Storage.Records;
using Barnabas.Storage.Tests.Support;

namespace Barnabas.Storage.Tests;

/// <summary>Batches whose checksum is right, but whose records are not.</summary>
public sealed class RecordChecksTests
{
    public static TheoryData<CompressionCodec> Codecs => [.. Enum.GetValues<CompressionCodec>()];

    [Theory]
    [MemberData(nameof(Codecs))]
    public void A_wrong_number_of_records_is_refused(CompressionCodec codec)
    {
        using var fixture = new LogFixture();

        Assert.Equal(ErrorCode.InvalidRecord, fixture.Append(WithRecordsOf(Batch.Of(2, codec: codec), claimed: 3)).ErrorCode);
        Assert.Equal(ErrorCode.InvalidRecord, fixture.Append(WithRecordsOf(Batch.Of(4, codec: codec), claimed: 3)).ErrorCode);
        Assert.Equal(0, fixture.Log.LogEndOffset);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_compressed_record_that_claims_a_gigabyte_is_refused_without_allocating_it(bool isCompacted)
    {
        using var fixture = new LogFixture(new LogConfig { CleanupPolicy = isCompacted ? CleanupPolicy.Compact : CleanupPolicy.Delete });
        using PooledBuffer packed = new();
        // A length of 2^30 as a zigzag varint, and the rest of a record with a key and a value of one byte.
        Compression.Compress(CompressionCodec.Gzip, Convert.FromHexString("8080808008000000026B027600"), packed);
        byte[] header = Batch.Of(1, codec: CompressionCodec.Gzip)[..RecordBatchHeader.Size];
        byte[] batch = Sealed([.. header, .. packed.WrittenSpan]);
        long before = GC.GetAllocatedBytesForCurrentThread();

        Assert.Equal(ErrorCode.InvalidRecord, fixture.Append(batch).ErrorCode);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 8 << 20);
    }

    [Theory]
    [MemberData(nameof(Codecs))]
    public void A_batch_that_is_cut_anywhere_is_refused_and_spoils_no_later_one(CompressionCodec codec)
    {
        using var fixture = new LogFixture();
        byte[] whole = Batch.Of(3, codec: codec);

        for (int length = RecordBatchHeader.Size; length < whole.Length; length++)
        {
            Assert.NotEqual(ErrorCode.None, fixture.Append(Sealed(whole[..length])).ErrorCode);
            Assert.Equal(ErrorCode.None, fixture.Append([.. whole]).ErrorCode);
        }
    }

    /// <summary>Java ignores such bytes. A producer that sends the whole buffer of a <see cref="MemoryStream"/> has them.</summary>
    [Fact]
    public void Padding_after_a_gzip_stream_is_accepted_and_read()
    {
        using var fixture = new LogFixture();

        Assert.Equal(ErrorCode.None, fixture.Append(Sealed([.. Batch.Of(2, codec: CompressionCodec.Gzip), .. new byte[30]])).ErrorCode);
        Assert.Equal([(0, "v0"), (1, "v1")], LogFixture.ReadAll(fixture.Log));
    }

    [Theory]
    [MemberData(nameof(Codecs))]
    public void Without_the_check_the_header_suffices_and_followers_never_check(CompressionCodec codec)
    {
        using var leader = new LogFixture(new LogConfig { ChecksEveryRecord = false });
        using var follower = new LogFixture();
        byte[] batch = WithRecordsOf(Batch.Of(2, codec: codec), claimed: 3);

        Assert.Equal(ErrorCode.None, leader.Append(batch).ErrorCode);
        Assert.Equal(ErrorCode.None, follower.Log.AppendAsFollower(batch).ErrorCode);
        Assert.Equal(3, follower.OpenAfterKill().LogEndOffset);
    }

    [Theory]
    [InlineData(CompressionCodec.Gzip)]
    [InlineData(CompressionCodec.Lz4)]
    [InlineData(CompressionCodec.Zstd)]
    public void A_small_batch_that_expands_greatly_is_left_to_a_thread_that_may_wait(CompressionCodec codec)
    {
        using var fixture = new LogFixture();
        fixture.Add();
        byte[] expanding = Batch.Of(codec: codec, valueSize: 1 << 20);

        Assert.True(fixture.Log.TryAppendAsLeader(Batch.Of(codec: codec), 0, AppendOrigin.Client, out _));
        Assert.False(fixture.Log.TryAppendAsLeader(expanding, 0, AppendOrigin.Client, out _));
        Assert.Equal(2, fixture.Append(expanding).BaseOffset);
    }

    [Fact]
    public void A_batch_that_has_to_be_rebuilt_is_left_to_a_thread_that_may_wait()
    {
        using var fixture = new LogFixture(new LogConfig { CompressionType = TopicCompression.Lz4 });
        fixture.Add();

        Assert.True(fixture.Log.TryAppendAsLeader(Batch.Of(codec: CompressionCodec.Lz4), 0, AppendOrigin.Client, out _));
        Assert.False(fixture.Log.TryAppendAsLeader(Batch.Of(), 0, AppendOrigin.Client, out _));
        Assert.Equal(2, fixture.Append(Batch.Of()).BaseOffset);
    }

    /// <summary>Apache Kafka 4.4 refuses these headers: linked blocks, and the checksum of message format 0.</summary>
    [Theory]
    [InlineData("4040C0")]
    [InlineData("60401A")]
    public void An_lz4_frame_that_Java_cannot_read_is_refused_but_stays_readable_if_stored(string header)
    {
        using var checking = new LogFixture();
        using var trusting = new LogFixture(new LogConfig { ChecksEveryRecord = false });
        byte[] batch = Batch.Of(codec: CompressionCodec.Lz4);
        Convert.FromHexString(header).CopyTo(batch, RecordBatchHeader.Size + sizeof(uint));

        Assert.Equal(ErrorCode.UnknownServerError, checking.Append(Sealed(batch)).ErrorCode);
        Assert.Equal(ErrorCode.None, trusting.Append(batch).ErrorCode);
        Assert.Equal([(0, "v0")], LogFixture.ReadAll(trusting.Log));
    }

    [Fact]
    public void Records_in_two_lz4_frames_are_refused()
    {
        using var fixture = new LogFixture();
        byte[] frame = Batch.Of(codec: CompressionCodec.Lz4);

        var result = fixture.Append(WithRecordsOf([.. frame, .. frame[RecordBatchHeader.Size..]], claimed: 2));

        Assert.Contains("Send one frame", result.ErrorMessage);
    }

    private static byte[] WithRecordsOf(byte[] batch, int claimed)
    {
        byte[] header = Batch.Of(claimed, codec: new RecordBatchHeader(batch).Attributes.Codec)[..RecordBatchHeader.Size];
        return Sealed([.. header, .. batch[RecordBatchHeader.Size..]]);
    }

    private static byte[] Sealed(byte[] batch)
    {
        BinaryPrimitives.WriteInt32BigEndian(batch.AsSpan(sizeof(long)), batch.Length - sizeof(long) - sizeof(int));
        RecordBatchStamp.RenewCrc(batch);
        return batch;
    }
}
