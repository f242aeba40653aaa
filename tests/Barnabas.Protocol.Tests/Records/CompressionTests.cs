using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;

namespace Barnabas.Protocol.Tests.Records;

public sealed class CompressionTests
{
    private static readonly int[] Sizes = [1, 2, 100, 32 * 1024, (32 * 1024) + 1, 64 * 1024, (64 * 1024) + 1, 1_000_000];

    public static TheoryData<string> Codecs => [.. TestCodecs.All.Keys];

    [Theory]
    [MemberData(nameof(Codecs))]
    [Slow]
    public void Bytes_of_any_size_and_kind_are_read_by_every_library(string name)
    {
        ICompressionCodec codec = TestCodecs.All[name];
        foreach (int size in Sizes)
        {
            byte[] random = new byte[size];
            new Random(size).NextBytes(random);
            foreach (byte[] bytes in new[] { TestBatches.Text(size, size), random, new byte[size] })
            {
                byte[] compressed = codec.Compress(bytes);
                Assert.All(TestCodecs.Of(codec.Codec), reader => Assert.Equal(bytes, reader.Decompress(compressed, size)));
            }
        }
    }

    [Theory]
    [MemberData(nameof(Codecs))]
    public void Every_level_of_Kafka_is_accepted(string name)
    {
        ICompressionCodec codec = TestCodecs.All[name];
        byte[] bytes = TestBatches.Text(5000, 1);
        CompressionLevels levels = codec.Levels;
        for (int level = Math.Max(levels.Min, -8); level <= levels.Max; level++)
        {
            byte[] compressed = codec.Compress(bytes, level);
            Assert.All(TestCodecs.Of(codec.Codec), reader => Assert.Equal(bytes, reader.Decompress(compressed, bytes.Length)));
        }
    }

    [Theory]
    [MemberData(nameof(Codecs))]
    public void Bomb_is_refused_by_name_before_it_grows(string name)
    {
        ICompressionCodec codec = TestCodecs.All[name];
        byte[] bomb = codec.Compress(new byte[20_000_000]);
        long before = GC.GetAllocatedBytesForCurrentThread();
        var refused = Assert.Throws<DecompressionLimitException>(() => codec.Decompress(bomb, 100_000));
        Assert.Equal(100_000, refused.MaxBytes);
        Assert.Equal(ErrorCode.MessageTooLarge, refused.ErrorCode);
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 8_000_000);
        Assert.Throws<DecompressionLimitException>(() => codec.Decompress(codec.Compress(new byte[1001]), 1000));
    }

    [Theory]
    [MemberData(nameof(Codecs))]
    public void Stream_cut_short_is_refused_by_name(string name)
    {
        ICompressionCodec codec = TestCodecs.All[name];
        byte[] bytes = TestBatches.Text(100_000, 3);
        byte[] compressed = codec.Compress(bytes);
        foreach (int length in new[] { 1, 5, 20, 100, compressed.Length / 2, compressed.Length - 1 })
        {
            Assert.Throws<InvalidRecordsException>(() => codec.Decompress(compressed[..length], bytes.Length));
        }
    }

    [Theory]
    [MemberData(nameof(Codecs))]
    public void Damaged_stream_is_refused_by_name_or_read_without_bytes_of_earlier_batches(string name)
    {
        ICompressionCodec codec = TestCodecs.All[name];
        byte[] compressed = codec.Compress(TestBatches.Text(1500, 6));
        var random = new Random(7);
        for (int round = Tier.Choose(3000, 5000, 100_000); round > 0; round--)
        {
            byte[] damaged = compressed[..(round % 8 == 0 ? random.Next(compressed.Length) : compressed.Length)];
            for (int changes = random.Next(1, 4); changes > 0 && damaged.Length > 0; changes--)
            {
                damaged[random.Next(damaged.Length)] = (byte)(random.Next(3) == 0 ? 0 : random.Next(256));
            }

            Assert.Equal(ReadOver(0xAA, codec, damaged), ReadOver(0x55, codec, damaged));
        }
    }

    [Fact]
    public void Snappy_block_without_framing_is_read()
    {
        byte[] bytes = TestBatches.Text(30_000, 4);
        byte[] framed = Compress(CompressionCodec.Snappy, bytes);
        Assert.Equal(bytes, Decompress(CompressionCodec.Snappy, framed[20..], bytes.Length));
    }

    [Fact]
    public void Snappy_streams_one_behind_the_other_are_read()
    {
        byte[] framed = Compress(CompressionCodec.Snappy, [1, 2, 3]);
        Assert.Equal([1, 2, 3, 1, 2, 3], Decompress(CompressionCodec.Snappy, [.. framed, .. framed], 100));
    }

    [Fact]
    public void Snappy_header_with_little_endian_versions_is_read()
    {
        byte[] bytes = TestBatches.Text(500, 1), compressed = Compress(CompressionCodec.Snappy, bytes);
        compressed.AsSpan(8, 8).Reverse();
        Assert.Equal(bytes, Decompress(CompressionCodec.Snappy, compressed, bytes.Length));
    }

    [Fact]
    public void Bytes_after_the_end_of_an_lz4_frame_are_ignored()
    {
        byte[] bytes = TestBatches.Text(500, 1);
        Assert.Equal(bytes, Decompress(CompressionCodec.Lz4, [.. Compress(CompressionCodec.Lz4, bytes), 0, 0, 0, 0, 0], bytes.Length));
    }

    [Fact]
    public void Gzip_members_one_behind_the_other_are_read()
    {
        byte[] member = Compress(CompressionCodec.Gzip, [1, 2, 3]);
        Assert.Equal([1, 2, 3, 1, 2, 3], Decompress(CompressionCodec.Gzip, [.. member, .. member], 100));
    }

    /// <summary>Java's <c>GZIPInputStream</c> ignores such bytes too.</summary>
    [Theory]
    [InlineData("00000000")]
    [InlineData("1f")]
    public void Bytes_after_a_gzip_member_that_begin_no_other_are_ignored(string rest) => Assert.Equal(
        [1, 2, 3], Decompress(CompressionCodec.Gzip, [.. Compress(CompressionCodec.Gzip, [1, 2, 3]), .. Convert.FromHexString(rest)], 100));

    [Fact]
    public void Zstd_frames_one_behind_the_other_are_read()
    {
        byte[] frame = Compress(CompressionCodec.Zstd, [1, 2, 3]);
        byte[] skippable = [0x50, 0x2A, 0x4D, 0x18, 1, 0, 0, 0, 9];
        Assert.Equal([1, 2, 3, 1, 2, 3], Decompress(CompressionCodec.Zstd, [.. frame, .. skippable, .. frame], 100));
    }

    /// <summary>Frames of RFC 8878 with one empty block: one has a window of 256 MiB, and one needs dictionary 7.</summary>
    [Theory]
    [InlineData("28b52ffd0090010000")]
    [InlineData("28b52ffd010007010000")]
    public void Zstd_frame_that_needs_a_huge_window_or_a_dictionary_is_refused_by_name(string frame) =>
        Assert.Throws<InvalidRecordsException>(() => Decompress(CompressionCodec.Zstd, Convert.FromHexString(frame), 100));

    [Fact]
    public void Lz4_of_format_0_has_the_old_header_checksum_and_both_are_read()
    {
        byte[] bytes = TestBatches.Text(1000, 5);
        byte[] old = Compress(CompressionCodec.Lz4, bytes, magic: 0);
        byte[] current = Compress(CompressionCodec.Lz4, bytes);
        Assert.Equal(0x1a, old[6]);
        Assert.Equal(0x82, current[6]);
        Assert.Equal(bytes, Decompress(CompressionCodec.Lz4, old, bytes.Length));
        Assert.Equal(bytes, Decompress(CompressionCodec.Lz4, current, bytes.Length));
        old[6] ^= 1;
        Assert.Throws<InvalidRecordsException>(() => Decompress(CompressionCodec.Lz4, old, bytes.Length));
    }

    [Fact]
    public void Codec_that_does_not_exist_is_refused_by_name() =>
        Assert.Throws<InvalidRecordsException>(() => Compression.For((CompressionCodec)5));

    /// <summary>Decompresses into a buffer that is full of one byte, as a pooled one is full of other data. Null if the stream is refused.</summary>
    private static byte[]? ReadOver(byte stale, ICompressionCodec codec, byte[] compressed)
    {
        using var target = new PooledBuffer(128 * 1024);
        target.GetSpan()[..4096].Fill(stale);
        try
        {
            codec.Decompress(compressed, 4096, target);
            return target.WrittenMemory.ToArray();
        }
        catch (InvalidRecordsException)
        {
            return null;
        }
    }

    private static byte[] Compress(CompressionCodec codec, byte[] bytes, int? level = null, sbyte magic = 2)
    {
        using var target = new PooledBuffer();
        Compression.Compress(codec, bytes, target, level, magic);
        return target.WrittenMemory.ToArray();
    }

    private static byte[] Decompress(CompressionCodec codec, byte[] bytes, int maxBytes)
    {
        using PooledBuffer target = Compression.Decompress(codec, bytes, maxBytes);
        return target.WrittenMemory.ToArray();
    }
}
