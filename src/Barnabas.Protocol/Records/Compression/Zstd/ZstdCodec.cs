namespace Barnabas.Protocol.Records;

/// <summary>
/// Zstandard frames (KIP-110), with or without a content size. Thread-safe.
/// </summary>
/// <param name="library">Null for the system's library if there is one, else the managed one. Either is loaded at its first use.</param>
internal sealed class ZstdCodec(IZstdLibrary? library = null) : ICompressionCodec
{
    private const int ChunkSize = 64 * 1024;

    /// <summary>A context keeps its buffers, so it is reused only after a stream that wrote at most this much to them.</summary>
    private const int MaxReusedBytes = 256 * 1024;

    /// <summary>As many slots as processors; 0 is empty. A new context costs more than decompressing a small batch.</summary>
    private readonly nint[] _spareContexts = new nint[Environment.ProcessorCount];

    public CompressionCodec Codec => CompressionCodec.Zstd;

    public CompressionLevels Levels { get; } = new(-131_072, 22, 3);

    private IZstdLibrary Library => library ?? (IZstdLibrary?)SystemZstd.Instance ?? ManagedZstd.Instance;

    public unsafe void Compress(ReadOnlySpan<byte> source, int level, PooledBuffer target)
    {
        Span<byte> frame = target.GetSpan(checked((int)Library.CompressBound((nuint)source.Length)));
        nuint size;
        fixed (byte* from = source, to = frame)
        {
            size = Library.Compress(to, (nuint)frame.Length, from, (nuint)source.Length, level);
        }

        if (Library.IsError(size))
        {
            throw new InvalidOperationException($"zstd failed to compress {source.Length} bytes at level {level}.");
        }

        target.Advance((int)size);
    }

    public void Decompress(ReadOnlySpan<byte> source, int maxBytes, PooledBuffer target)
    {
        long limit = (long)target.Length + maxBytes;
        nint context = CreateContext();
        try
        {
            bool endsFrame;
            do
            {
                source = source[ReadPiece(context, source, target, out endsFrame)..];
                if (target.Length > limit)
                {
                    throw new DecompressionLimitException(maxBytes);
                }
            }
            while (!endsFrame || !source.IsEmpty);
        }
        finally
        {
            Library.FreeContext(context);
        }
    }

    private nint SwapSpare(nint context) =>
        Interlocked.Exchange(ref _spareContexts[Environment.CurrentManagedThreadId % _spareContexts.Length], context);

    private nint RentContext() => SwapSpare(0) is not 0 and nint spare ? spare : CreateContext();

    private nint CreateContext()
    {
        nint context = Library.CreateContext();
        return context != 0 ? context : throw new InvalidOperationException("zstd could not allocate a decompression context.");
    }

    /// <summary>Returns how many bytes were consumed. After the end of a frame, another may follow.</summary>
    private unsafe int ReadPiece(nint context, ReadOnlySpan<byte> source, PooledBuffer target, out bool endsFrame)
    {
        Span<byte> free = target.GetSpan(ChunkSize);
        fixed (byte* from = source, to = free)
        {
            var input = new ZstdBuffer { Bytes = from, Size = (nuint)source.Length };
            var output = new ZstdBuffer { Bytes = to, Size = (nuint)free.Length };
            nuint hint = Library.DecompressStream(context, &output, &input);
            endsFrame = hint == 0;
            bool isStuck = output.Position == 0 && input.Position == 0 && !(endsFrame && source.IsEmpty);
            if (Library.IsError(hint) || isStuck)
            {
                throw Malformed();
            }

            target.Advance((int)output.Position);
            return (int)input.Position;
        }
    }

    private static InvalidRecordsException Malformed() => new("The zstd frame is malformed or truncated.");

    public sealed class Pieces(ZstdCodec codec, ReadOnlyMemory<byte> source) : PieceDecoder
    {
        private nint _context = codec.RentContext();
        private ReadOnlyMemory<byte> _rest = source;
        private long _window = WindowOf(source.Span);
        private long _total;
        private bool _isComplete;

        /// <summary>The library keeps a window of the output, whose pages take memory only once they are written.</summary>
        public override long NeededBytes => Math.Min(_window, _total);

        public override bool Read(PooledBuffer target)
        {
            int start = target.Length;
            _rest = _rest[codec.ReadPiece(_context, _rest.Span, target, out bool endsFrame)..];
            _total += target.Length - start;
            if (endsFrame)
            {
                _window = Math.Max(_window, WindowOf(_rest.Span));
            }

            _isComplete = endsFrame && _rest.IsEmpty;
            return !_isComplete;
        }

        public override void Dispose()
        {
            nint surplus = _isComplete && _total <= MaxReusedBytes ? codec.SwapSpare(_context) : _context;
            _context = 0;
            if (surplus != 0)
            {
                codec.Library.FreeContext(surplus);
            }

            base.Dispose();
        }

        /// <summary>RFC 8878: the window of a single segment is its content; otherwise the sixth byte gives its size.</summary>
        private static long WindowOf(ReadOnlySpan<byte> frame)
        {
            const int SingleSegment = 0x20;
            if (frame is not [_, _, _, _, byte descriptor, byte window, ..])
            {
                return 0;
            }

            return (descriptor & SingleSegment) != 0 ? long.MaxValue : (8L + (window & 7)) << (7 + (window >> 3));
        }
    }
}
