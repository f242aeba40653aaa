using Barnabas.Protocol.Records;
using Barnabas.Protocol.Records.Walking;
using Snappier;

namespace Barnabas.Protocol.Tests.Records;

public sealed class SnappyBlockTests
{
    [Fact]
    public void A_large_block_of_the_library_is_read_at_once_and_in_small_pieces()
    {
        byte[] noise = new byte[200_000];
        new Random(1).NextBytes(noise);
        byte[] content = [.. TestBatches.Text(300_000, 1), .. noise, .. new byte[2 << 20], .. TestBatches.Text(1000, 2)];
        RequireContent(content, Snappy.CompressToArray(content), neededBytes: PieceDecoder.HistoryBytes);
    }

    [Fact]
    public void A_block_that_refers_far_back_is_read_as_one_piece()
    {
        byte[] literal = new byte[3 << 20];
        new Random(1).NextBytes(literal);

        // The size, a literal with three bytes for its length, and a copy of five bytes from the very beginning.
        byte[] block = [0x85, 0x80, 0xc0, 1, 62 << 2, 0xff, 0xff, 0x2f, .. literal, (4 << 2) | 3, 0, 0, 0x30, 0];
        RequireContent([.. literal, .. literal[..5]], block, neededBytes: literal.Length + 5);
    }

    [Fact]
    public void A_damaged_block_is_refused_or_read_as_the_library_reads_it()
    {
        byte[] block = Snappy.CompressToArray([.. TestBatches.Text(500, 1), .. Enumerable.Range(0, 500).Select(static i => (byte)(i % 3))]);
        Assert.Throws<InvalidRecordsException>(() => Read(block[..^1]));
        Assert.Throws<InvalidRecordsException>(() => Read([.. block, 0]));
        for (int bit = 16; bit < block.Length * 8; bit++)
        {
            byte[] damaged = [.. block];
            damaged[bit / 8] ^= (byte)(1 << (bit % 8));
            if (Xunit.Record.Exception(() => Read(damaged)) is not InvalidRecordsException)
            {
                Assert.Equal(Snappy.DecompressToArray(damaged), Read(damaged));
            }
        }

        static byte[] Read(byte[] block)
        {
            using var target = new PooledBuffer();
            var reader = new SnappyBlock(block, 1000);
            while (reader.RemainingBytes > 0)
            {
                reader.Read(block, target, 37);
            }

            return target.WrittenSpan.ToArray();
        }
    }

    private static void RequireContent(byte[] content, byte[] block, int neededBytes)
    {
        using PooledBuffer whole = Compression.Decompress(CompressionCodec.Snappy, block, int.MaxValue);
        Assert.True(whole.WrittenSpan.SequenceEqual(content));

        var decoder = PieceDecoder.Open(CompressionCodec.Snappy, block);
        Assert.Equal(neededBytes, decoder.NeededBytes);
        using var window = new DecompressedWindow(decoder, new WalkOptions(int.MaxValue));
        foreach (byte[] expected in content.Chunk(10_000))
        {
            Assert.True(window.TryTake(expected.Length, out ReadOnlyMemory<byte> piece) && piece.Span.SequenceEqual(expected));
        }

        Assert.Equal(0, window.Skip(1));
    }
}
