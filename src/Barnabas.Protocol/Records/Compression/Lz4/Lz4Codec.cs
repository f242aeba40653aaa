using System.Buffers.Binary;
using System.IO.Hashing;

namespace Barnabas.Protocol.Records;

/// <summary>
/// Lz4 frames: a header, blocks that are each preceded by their size, and a size of 0. Writes them as Kafka does, and reads every option of the
/// format. Only the blocks are left to a library, so the same frames are accepted on every machine. Stateless and thread-safe.
/// </summary>
/// <param name="brokenHeaderChecksum">
/// Whether to write the header checksum of message format 0. When reading, both checksums are accepted, because Kafka's clients differed.
/// </param>
/// <param name="library">Null for the system's library if there is one, else the managed one. Either is loaded at its first use.</param>
internal sealed class Lz4Codec(bool brokenHeaderChecksum, ILz4Library? library = null) : ICompressionCodec
{
    /// <summary>The lowest level of the library's high-compression mode. Kafka has no faster levels besides its default.</summary>
    private const int HighCompressionMin = 3;
    private const int HighCompressionMax = 12;
    private const int Fast = 0;

    /// <summary>Set in the size of a block that is stored uncompressed.</summary>
    private const uint StoredFlag = 1u << 31;

    /// <summary>No block expands by more than this: each further byte of a match's length adds 255.</summary>
    private const int MaxRatio = 255;

    /// <summary>How far back a block can refer.</summary>
    private const int MaxHistory = 64 * 1024;

    public CompressionCodec Codec => CompressionCodec.Lz4;

    public CompressionLevels Levels { get; } = new(1, 17, 9);

    private ILz4Library Library => library ?? (ILz4Library?)SystemLz4.Instance ?? ManagedLz4.Instance;

    public void Compress(ReadOnlySpan<byte> source, int level, PooledBuffer target)
    {
        int mode = level == Levels.Default ? Fast : Math.Clamp(level, HighCompressionMin, HighCompressionMax);
        Lz4FrameHeader.Write(target, brokenHeaderChecksum);
        while (!source.IsEmpty)
        {
            ReadOnlySpan<byte> block = source[..Math.Min(Lz4FrameHeader.WrittenBlockSize, source.Length)];
            WriteBlock(block, mode, target);
            source = source[block.Length..];
        }

        target.Write([0, 0, 0, 0]);
    }

    public void Decompress(ReadOnlySpan<byte> source, int maxBytes, PooledBuffer target)
    {
        long limit = (long)target.Length + maxBytes;
        do
        {
            Lz4FrameHeader header = Lz4FrameHeader.Read(source) ?? throw Malformed();
            source = source[header.Size..];
            int start = target.Length;
            while (TakeUInt32(ref source) is var size and not 0)
            {
                ReadBlock(ref source, size, header, start, target);
                if (target.Length > limit)
                {
                    throw new DecompressionLimitException(maxBytes);
                }
            }

            ReadOnlySpan<byte> content = target.WrittenSpan[start..];
            if ((header.ContentSize != 0 && header.ContentSize != (ulong)content.Length)
                || (header.HasContentChecksum && TakeUInt32(ref source) != XxHash32.HashToUInt32(content)))
            {
                throw Malformed();
            }
        }
        while (Lz4FrameHeader.Begins(source)); // Apache Kafka ignores whatever else follows the end mark.
    }

    private unsafe void WriteBlock(ReadOnlySpan<byte> block, int mode, PooledBuffer target)
    {
        // With room for the worst case (LZ4_compressBound), the library does not check the space as it goes.
        Span<byte> free = target.GetSpan(sizeof(uint) + block.Length + (block.Length / MaxRatio) + 16);
        Span<byte> body = free[sizeof(uint)..];
        int size;
        fixed (byte* from = block, to = body)
        {
            size = Library.Compress(from, block.Length, to, body.Length, mode);
        }

        bool isStored = size <= 0 || size >= block.Length;
        if (isStored)
        {
            block.CopyTo(body);
            size = block.Length;
        }

        BinaryPrimitives.WriteUInt32LittleEndian(free, (uint)size | (isStored ? StoredFlag : 0));
        target.Advance(sizeof(uint) + size);
    }

    private unsafe void ReadBlock(ref ReadOnlySpan<byte> source, uint sizeAndFlag, Lz4FrameHeader header, int frameStart, PooledBuffer target)
    {
        int size = (int)(sizeAndFlag & ~StoredFlag);
        if (size > header.MaxBlockSize || size > source.Length)
        {
            throw Malformed();
        }

        ReadOnlySpan<byte> block = source[..size];
        source = source[size..];
        if (header.HasBlockChecksums && TakeUInt32(ref source) != XxHash32.HashToUInt32(block))
        {
            throw Malformed();
        }

        if ((sizeAndFlag & StoredFlag) != 0)
        {
            target.Write(block);
            return;
        }

        int capacity = Math.Min(header.MaxBlockSize, size * MaxRatio);
        int history = header.HasIndependentBlocks ? 0 : Math.Min(target.Length - frameStart, MaxHistory);
        int written;

        // The buffer is one array, so pinning its free part also pins the history.
        fixed (byte* from = block, to = target.GetSpan(capacity))
        {
            written = Library.Decompress(from, size, to, capacity, history);
        }

        target.Advance(written >= 0 ? written : throw Malformed());
    }

    private static uint TakeUInt32(ref ReadOnlySpan<byte> source)
    {
        if (!BinaryPrimitives.TryReadUInt32LittleEndian(source, out uint value))
        {
            throw Malformed();
        }

        source = source[sizeof(uint)..];
        return value;
    }

    private static InvalidRecordsException Malformed() => new("The lz4 frame is malformed or truncated.");

    /// <summary>A piece is a block. If strict, it accepts only the single, simple frame that Java's clients can read.</summary>
    public sealed class Pieces(Lz4Codec codec, ReadOnlyMemory<byte> source, bool isStrict) : PieceDecoder
    {
        private readonly int _length = source.Length;
        private ReadOnlyMemory<byte> _rest = source;
        private Lz4FrameHeader? _frame;
        private XxHash32? _checksum;
        private int _frameBytes;

        public override long NeededBytes => 2 * Math.Min(_frame?.MaxBlockSize ?? 0, (long)_rest.Length * MaxRatio);

        public override bool Read(PooledBuffer target)
        {
            ReadOnlySpan<byte> rest = _rest.Span;
            if (_frame is not { } header)
            {
                Begin(Lz4FrameHeader.Read(rest) ?? throw Malformed());
                return true;
            }

            uint size = TakeUInt32(ref rest);
            if (size == 0)
            {
                End(header, ref rest);
            }
            else
            {
                int start = target.Length;
                codec.ReadBlock(ref rest, size, header, Math.Max(start - _frameBytes, 0), target);
                _checksum?.Append(target.WrittenSpan[start..]);
                _frameBytes += target.Length - start;
            }

            _rest = _rest[^rest.Length..];
            return size != 0 || Lz4FrameHeader.Begins(rest);
        }

        private void Begin(Lz4FrameHeader header)
        {
            if (isStrict && (_rest.Length < _length || !header.SuitsJava(_rest.Span)))
            {
                throw new InvalidRecordsException(
                    "Java's clients could not read this lz4 stream. Send one frame of independent blocks, "
                    + "without a dictionary and with the standard header checksum.");
            }

            _frame = header;
            _frameBytes = 0;
            _checksum = header.HasContentChecksum ? new XxHash32() : null;
            _rest = _rest[header.Size..];
        }

        private void End(Lz4FrameHeader header, ref ReadOnlySpan<byte> rest)
        {
            _frame = null;
            if ((header.ContentSize != 0 && header.ContentSize != (ulong)_frameBytes)
                || (_checksum is not null && TakeUInt32(ref rest) != _checksum.GetCurrentHashAsUInt32()))
            {
                throw Malformed();
            }
        }
    }
}
