using System.Buffers;
using System.IO.Compression;

namespace Barnabas.Protocol.Records;

/// <summary>Zstandard frames (KIP-110), with or without a content size, using the runtime's zstd. Thread-safe.</summary>
internal sealed class ZstdCodec : ICompressionCodec
{
    private const int ChunkSize = 64 * 1024;

    /// <summary>Lets the encoder choose the window from the level and the size of the input.</summary>
    private const int DefaultWindow = 0;

    /// <summary>A decoder keeps its buffers, so it is reused only after a stream that wrote at most this much to them.</summary>
    private const int MaxReusedBytes = 256 * 1024;

    /// <summary>As many slots as processors. A new decoder costs more than decompressing a small batch.</summary>
    private readonly ZstandardDecoder?[] _spareDecoders = new ZstandardDecoder?[Environment.ProcessorCount];

    public CompressionCodec Codec => CompressionCodec.Zstd;

    public CompressionLevels Levels { get; } = new(-131_072, 22, 3);

    public void Compress(ReadOnlySpan<byte> source, int level, PooledBuffer target)
    {
        int quality = Math.Clamp(level, Levels.Min, Levels.Max);
        Span<byte> frame = target.GetSpan(checked((int)ZstandardEncoder.GetMaxCompressedLength(source.Length)));
        if (!ZstandardEncoder.TryCompress(source, frame, out int size, quality, DefaultWindow))
        {
            throw new InvalidOperationException($"zstd failed to compress {source.Length} bytes at level {level}.");
        }

        target.Advance(size);
    }

    public void Decompress(ReadOnlySpan<byte> source, int maxBytes, PooledBuffer target)
    {
        long limit = (long)target.Length + maxBytes;
        using var decoder = new ZstandardDecoder();
        bool endsFrame;
        do
        {
            source = source[ReadPiece(decoder, source, target, out endsFrame)..];
            if (target.Length > limit)
            {
                throw new DecompressionLimitException(maxBytes);
            }
        }
        while (!endsFrame || !source.IsEmpty);
    }

    /// <summary>Appends a piece, and returns how many bytes were consumed. After the end of a frame, another may follow.</summary>
    private static int ReadPiece(ZstandardDecoder decoder, ReadOnlySpan<byte> source, PooledBuffer target, out bool endsFrame)
    {
        Span<byte> free = target.GetSpan(ChunkSize);
        OperationStatus status;
        int consumed, written;
        try
        {
            status = decoder.Decompress(source, free, out consumed, out written);
        }
        catch (Exception e) when (e is IOException or InvalidDataException)
        {
            // The decoder throws for a frame that needs a dictionary or too large a window.
            throw Malformed(e);
        }

        endsFrame = status == OperationStatus.Done;
        bool isStuck = !endsFrame && consumed == 0 && written == 0;
        if (status == OperationStatus.InvalidData || isStuck)
        {
            throw Malformed();
        }

        target.Advance(written);
        if (endsFrame)
        {
            decoder.Reset();
        }

        return consumed;
    }

    private static InvalidRecordsException Malformed(Exception? reason = null) =>
        new("The zstd frame is malformed or truncated.", innerException: reason);

    private ZstandardDecoder? SwapSpare(ZstandardDecoder? decoder) =>
        Interlocked.Exchange(ref _spareDecoders[Environment.CurrentManagedThreadId % _spareDecoders.Length], decoder);

    public sealed class Pieces(ZstdCodec codec, ReadOnlyMemory<byte> source) : PieceDecoder
    {
        private ZstandardDecoder? _decoder = codec.SwapSpare(null) ?? new ZstandardDecoder();
        private ReadOnlyMemory<byte> _rest = source;
        private long _window = WindowOf(source.Span);
        private long _total;
        private bool _isComplete;

        /// <summary>The library keeps a window of the output, whose pages take memory only once they are written.</summary>
        public override long NeededBytes => Math.Min(_window, _total);

        public override bool Read(PooledBuffer target)
        {
            ObjectDisposedException.ThrowIf(_decoder is null, this);
            int start = target.Length;
            _rest = _rest[ReadPiece(_decoder, _rest.Span, target, out bool endsFrame)..];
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
            if (_isComplete && _total <= MaxReusedBytes)
            {
                codec.SwapSpare(_decoder)?.Dispose();
            }
            else
            {
                _decoder?.Dispose();
            }

            _decoder = null;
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
