using System.Buffers.Binary;
using Snappier;

namespace Barnabas.Protocol.Records;

/// <summary>
/// Snappy in the framing of the Java clients (xerial): an 8-byte magic, version and compatible version, then blocks, each preceded by its length. C
/// clients send a single bare block instead. Both are read; the framing is written. Stateless and thread-safe.
/// </summary>
internal sealed class SnappyCodec : ICompressionCodec
{
    private const int FrameVersion = 1;
    private const int FrameHeaderSize = 16;
    private const int BlockSize = 32 * 1024;

    /// <summary>The library is faster than <see cref="SnappyBlock"/>, but takes three times the size of a block.</summary>
    private const int MaxLibraryBlock = 2 << 20;

    /// <summary>No block expands by more than this: a copy of 64 bytes takes at least two.</summary>
    private const long MaxRatio = 64;

    private static ReadOnlySpan<byte> FrameMagic => [0x82, (byte)'S', (byte)'N', (byte)'A', (byte)'P', (byte)'P', (byte)'Y', 0];

    public CompressionCodec Codec => CompressionCodec.Snappy;

    public CompressionLevels Levels => default;

    public void Compress(ReadOnlySpan<byte> source, int level, PooledBuffer target)
    {
        Span<byte> header = target.GetSpan(FrameHeaderSize);
        FrameMagic.CopyTo(header);
        BinaryPrimitives.WriteInt32BigEndian(header[8..], FrameVersion);
        BinaryPrimitives.WriteInt32BigEndian(header[12..], FrameVersion);
        target.Advance(FrameHeaderSize);
        while (!source.IsEmpty)
        {
            ReadOnlySpan<byte> block = source[..Math.Min(BlockSize, source.Length)];
            Span<byte> free = target.GetSpan(sizeof(int) + Snappy.GetMaxCompressedLength(block.Length));
            int size = Snappy.Compress(block, free[sizeof(int)..]);
            BinaryPrimitives.WriteInt32BigEndian(free, size);
            target.Advance(sizeof(int) + size);
            source = source[block.Length..];
        }
    }

    public void Decompress(ReadOnlySpan<byte> source, int maxBytes, PooledBuffer target)
    {
        if (!source.StartsWith(FrameMagic))
        {
            ReadBlock(source, target, target.Length, maxBytes);
            return;
        }

        int start = target.Length;
        while (TryTakeBlock(ref source, out ReadOnlySpan<byte> block))
        {
            ReadBlock(block, target, start, maxBytes);
        }
    }

    /// <summary>Takes the next block of a framed stream. Returns false at its end.</summary>
    private static bool TryTakeBlock(scoped ref ReadOnlySpan<byte> source, out ReadOnlySpan<byte> block)
    {
        // There may be several streams in a row, each with its own header.
        while (source.StartsWith(FrameMagic))
        {
            SkipHeader(ref source);
        }

        block = default;
        if (source.IsEmpty)
        {
            return false;
        }

        int size = source.Length < sizeof(int) ? -1 : BinaryPrimitives.ReadInt32BigEndian(source);
        if (size < 0 || size > source.Length - sizeof(int))
        {
            throw new InvalidRecordsException("A snappy block extends past the end of its stream.");
        }

        block = source.Slice(sizeof(int), size);
        source = source[(sizeof(int) + size)..];
        return true;
    }

    /// <summary>The library allocates as much as the block claims to hold, so the claim is checked first.</summary>
    private static int SizeOf(ReadOnlySpan<byte> block)
    {
        try
        {
            int size = Snappy.GetUncompressedLength(block);
            return size >= 0 && size <= block.Length * MaxRatio ? size : throw Malformed();
        }
        catch (InvalidDataException e)
        {
            throw Malformed(e);
        }
    }

    /// <summary>Appends a block to the output of earlier ones, which begins at <paramref name="start"/> and counts towards the limit.</summary>
    private static void ReadBlock(ReadOnlySpan<byte> block, PooledBuffer target, int start, int maxBytes)
    {
        try
        {
            int size = SizeOf(block);
            if (size > maxBytes - (target.Length - start))
            {
                throw new DecompressionLimitException(maxBytes);
            }

            if (size > MaxLibraryBlock)
            {
                new SnappyBlock(block, size).Read(block, target, size);
                return;
            }

            if (!Snappy.TryDecompress(block, target.GetSpan(size)[..size], out int written) || written != size)
            {
                throw Malformed();
            }

            target.Advance(size);
        }
        catch (InvalidDataException e)
        {
            throw Malformed(e);
        }
    }

    internal static InvalidRecordsException Malformed(Exception? reason = null) => new("The snappy block is malformed.", innerException: reason);

    private static void SkipHeader(ref ReadOnlySpan<byte> source)
    {
        // The versions are ignored, as librdkafka does: older Redpanda releases wrote them little-endian.
        if (source.Length < FrameHeaderSize)
        {
            throw new InvalidRecordsException("The snappy stream has a truncated header.");
        }

        source = source[FrameHeaderSize..];
    }

    /// <summary>A piece is a block, or a part of a large one.</summary>
    public sealed class Pieces(ReadOnlyMemory<byte> source) : PieceDecoder
    {
        private readonly bool _isFramed = source.Span.StartsWith(FrameMagic);
        private ReadOnlyMemory<byte> _rest = source;
        private SnappyBlock _large;

        /// <summary>Null until the next block has been looked at.</summary>
        private int? _pieceBytes;

        public override long NeededBytes => TryPeek(out ReadOnlySpan<byte> block, out _) ? PieceBytes(block) : 0;

        public override bool Read(PooledBuffer target)
        {
            if (!TryPeek(out ReadOnlySpan<byte> block, out int following))
            {
                return false;
            }

            int pieceBytes = PieceBytes(block);
            if (_large.RemainingBytes == 0)
            {
                ReadBlock(block, target, target.Length, int.MaxValue);
            }
            else
            {
                _large.Read(block, target, pieceBytes);
                if (_large.RemainingBytes > 0)
                {
                    return true;
                }
            }

            _pieceBytes = null;
            _rest = _rest[^following..];
            return following > 0;
        }

        private int PieceBytes(ReadOnlySpan<byte> block) => _pieceBytes ??= Begin(block);

        private int Begin(ReadOnlySpan<byte> block)
        {
            int size = SizeOf(block);
            if (size <= MaxLibraryBlock || SnappyBlock.MaxDistance(block, size) > HistoryBytes)
            {
                return size;
            }

            _large = new SnappyBlock(block, size);
            return HistoryBytes;
        }

        private bool TryPeek(out ReadOnlySpan<byte> block, out int following)
        {
            ReadOnlySpan<byte> rest = _rest.Span;
            block = rest;
            bool hasBlock = !_isFramed || TryTakeBlock(ref rest, out block);
            following = _isFramed ? rest.Length : 0;
            return hasBlock;
        }
    }
}
