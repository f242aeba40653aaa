using System.Text;
using Barnabas.Protocol.Records;

namespace Barnabas.Protocol.Tests.Records;

/// <summary>Options of the frame format that we never write. The frames are from liblz4's LZ4F_compressFrame.</summary>
public sealed class Lz4FrameTests
{
    private static readonly byte[] Content = Encoding.ASCII.GetBytes(string.Concat(Enumerable.Repeat("the quick brown fox ", 3500)));

    /// <summary>Two linked blocks, with the content's size and both kinds of checksum.</summary>
    private static readonly byte[] Linked = Convert.FromHexString(
        "04224d185c407011010000000000e31f010000ff0574686520717569636b2062726f776e20666f78201400"
        + new string('f', 512)
        + "d450726f776e20e262e2051b0000000ff0ffffffffffffffffffffffffffffffffffff695020666f782013acdfb10000000053f78310");

    /// <summary>One block of more than 64 KiB.</summary>
    private static readonly byte[] LargeBlock = Convert.FromHexString(
        "04224d186050fb31010000ff0574686520717569636b2062726f776e20666f78201400"
        + new string('f', 548)
        + "565020666f782000000000");

    /// <summary>The header that Kafka writes.</summary>
    private static readonly byte[] Header = [0x04, 0x22, 0x4d, 0x18, 0x60, 0x40, 0x82];

    public static TheoryData<string> Codecs => [.. TestCodecs.All.Where(each => each.Value.Codec == CompressionCodec.Lz4).Select(each => each.Key)];

    [Theory]
    [MemberData(nameof(Codecs))]
    public void Frames_with_any_option_are_read_one_behind_the_other(string name) =>
        Assert.Equal([.. Content, .. Content, .. Content], TestCodecs.All[name].Decompress([.. Linked, .. LargeBlock, .. Linked], 3 * Content.Length));

    [Theory]
    [MemberData(nameof(Codecs))]
    public void Frame_with_checksums_is_refused_if_any_byte_is_wrong_or_missing(string name)
    {
        for (int at = 0; at < Linked.Length; at++)
        {
            byte[] damaged = [.. Linked];
            damaged[at] ^= 1;
            Assert.Throws<InvalidRecordsException>(() => TestCodecs.All[name].Decompress(damaged, 1 << 20));
            Assert.Throws<InvalidRecordsException>(() => TestCodecs.All[name].Decompress(Linked[..at], 1 << 20));
        }
    }

    [Theory]
    [MemberData(nameof(Codecs))]
    public void Block_without_content_is_read(string name) => Assert.Empty(TestCodecs.All[name].Decompress(Frame([0]), 100));

    [Theory]
    [MemberData(nameof(Codecs))]
    public void Match_before_the_start_of_its_frame_is_refused(string name)
    {
        byte[] frame = Frame([0x14, 1, 9, 0, 0xc0, .. new byte[12]]);
        Assert.Throws<InvalidRecordsException>(() => TestCodecs.All[name].Decompress([.. LargeBlock, .. frame], 1 << 20));
    }

    [Theory]
    [MemberData(nameof(Codecs))]
    public void Match_at_distance_0_does_not_reveal_what_the_buffer_held_before(string name)
    {
        byte[][] matches = [[0x10, 1, 0, 0], [0x1e, 1, 0, 0], [0x1f, 1, 0, 0, 200], [0x0f, 0, 0, 200]];
        foreach (byte[] match in matches)
        {
            using var target = new PooledBuffer(128 * 1024);
            target.GetSpan().Fill(0xAA);
            Exception? refused = Xunit.Record.Exception(() => TestCodecs.All[name].Decompress(Frame([.. match, 0xc0, .. new byte[12]]), 1000, target));
            Assert.True(refused is null or InvalidRecordsException);
            Assert.DoesNotContain((byte)0xAA, target.WrittenMemory.ToArray());
        }
    }

    [Fact]
    public void Linked_blocks_and_several_frames_are_read_piece_by_piece()
    {
        byte[] frames = [.. Linked, .. LargeBlock, .. Linked];
        using var decoder = PieceDecoder.Open(CompressionCodec.Lz4, frames);
        using var window = new PooledBuffer();
        List<byte> read = [];
        for (bool hasMore = true; hasMore;)
        {
            window.Drop(Math.Max(window.Length - PieceDecoder.HistoryBytes, 0));
            int start = window.Length;
            hasMore = decoder.Read(window);
            read.AddRange(window.WrittenSpan[start..]);
        }

        Assert.Equal(Compression.For(CompressionCodec.Lz4).Decompress(frames, int.MaxValue), read.ToArray());
    }

    private static byte[] Frame(byte[] block) => [.. Header, (byte)block.Length, 0, 0, 0, .. block, 0, 0, 0, 0];
}
