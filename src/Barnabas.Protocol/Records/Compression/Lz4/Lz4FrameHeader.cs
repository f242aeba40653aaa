using System.Buffers.Binary;
using System.IO.Hashing;

namespace Barnabas.Protocol.Records;

/// <summary>
/// The header of an lz4 frame: magic 4, flags 1, block descriptor 1, content size 8 and dictionary id 4 if flagged, checksum 1. Kafka's producers of
/// message format 0 wrongly included the magic in the checksum (KIP-57). Immutable.
/// </summary>
/// <param name="Size">The size of the header itself.</param>
/// <param name="Flags">The frame's FLG byte.</param>
/// <param name="MaxBlockSize">No block is larger, compressed or not.</param>
/// <param name="ContentSize">The decompressed size of the frame, or 0 if it is not given.</param>
internal readonly record struct Lz4FrameHeader(int Size, byte Flags, int MaxBlockSize, ulong ContentSize)
{
    /// <summary>The block size of the frames that we write.</summary>
    public const int WrittenBlockSize = 64 * 1024;

    private const uint Magic = 0x184D2204;
    private const int MagicSize = 4;
    private const int MinSize = MagicSize + 3;

    private const int VersionAndReservedBits = 0b1100_0010;
    private const int Version1 = 1 << 6;
    private const int IndependentBlocksFlag = 1 << 5;
    private const int BlockChecksumFlag = 1 << 4;
    private const int ContentSizeFlag = 1 << 3;
    private const int ContentChecksumFlag = 1 << 2;
    private const int DictionaryFlag = 1;

    public bool HasIndependentBlocks => (Flags & IndependentBlocksFlag) != 0;

    public bool HasBlockChecksums => (Flags & BlockChecksumFlag) != 0;

    public bool HasContentChecksum => (Flags & ContentChecksumFlag) != 0;

    /// <summary>Writes the header that Kafka writes: independent blocks of 64 KiB, and nothing optional.</summary>
    public static void Write(PooledBuffer target, bool brokenChecksum)
    {
        Span<byte> header = target.GetSpan(MinSize)[..MinSize];
        BinaryPrimitives.WriteUInt32LittleEndian(header, Magic);
        header[MagicSize] = Version1 | IndependentBlocksFlag;
        header[MagicSize + 1] = 0x40;
        header[^1] = Checksum(header, withMagic: brokenChecksum);
        target.Advance(MinSize);
    }

    /// <summary>The header at the start of <paramref name="frame"/>, with either checksum; null if it is incomplete or malformed.</summary>
    public static Lz4FrameHeader? Read(ReadOnlySpan<byte> frame)
    {
        if (frame.Length < MinSize || BinaryPrimitives.ReadUInt32LittleEndian(frame) != Magic)
        {
            return null;
        }

        byte flags = frame[MagicSize];
        byte descriptor = frame[MagicSize + 1];
        bool hasContentSize = (flags & ContentSizeFlag) != 0;
        int size = MinSize + (hasContentSize ? sizeof(ulong) : 0) + ((flags & DictionaryFlag) != 0 ? sizeof(uint) : 0);
        if (size > frame.Length || (flags & VersionAndReservedBits) != Version1 || descriptor is not (0x40 or 0x50 or 0x60 or 0x70))
        {
            return null;
        }

        ReadOnlySpan<byte> header = frame[..size];
        if (header[^1] != Checksum(header, withMagic: false) && header[^1] != Checksum(header, withMagic: true))
        {
            return null;
        }

        // The four descriptors stand for 64 KiB, 256 KiB, 1 MiB and 4 MiB.
        int maxBlockSize = 1 << (8 + (2 * (descriptor >> 4)));
        return new(size, flags, maxBlockSize, hasContentSize ? BinaryPrimitives.ReadUInt64LittleEndian(header[(MagicSize + 2)..]) : 0);
    }

    public static bool Begins(ReadOnlySpan<byte> bytes) => bytes.Length >= MagicSize && BinaryPrimitives.ReadUInt32LittleEndian(bytes) == Magic;

    /// <summary>Whether Java's clients accept this header, which begins <paramref name="frame"/>, in a record batch.</summary>
    public bool SuitsJava(ReadOnlySpan<byte> frame) =>
        HasIndependentBlocks && (Flags & DictionaryFlag) == 0 && frame[Size - 1] == Checksum(frame[..Size], withMagic: false);

    private static byte Checksum(ReadOnlySpan<byte> header, bool withMagic) =>
        (byte)(XxHash32.HashToUInt32(withMagic ? header[..^1] : header[MagicSize..^1]) >> 8);
}
