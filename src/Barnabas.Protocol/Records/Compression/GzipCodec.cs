using System.Buffers;
using System.IO.Compression;

namespace Barnabas.Protocol.Records;

/// <summary>Gzip, using the runtime's zlib. Stateless and thread-safe.</summary>
internal sealed class GzipCodec : ICompressionCodec
{
    /// <summary>The zlib level that Kafka's default of -1 stands for.</summary>
    private const int ZlibDefaultLevel = 6;

    private const int ChunkSize = 16 * 1024;

    public CompressionCodec Codec => CompressionCodec.Gzip;

    public CompressionLevels Levels { get; } = new(-1, 9, -1);

    private static ReadOnlySpan<byte> Magic => [0x1F, 0x8B];

    public void Compress(ReadOnlySpan<byte> source, int level, PooledBuffer target)
    {
        int quality = level < 0 ? ZlibDefaultLevel : Math.Min(level, Levels.Max);
        Span<byte> member = target.GetSpan(checked((int)GZipEncoder.GetMaxCompressedLength(source.Length)));
        if (!GZipEncoder.TryCompress(source, member, out int size, quality))
        {
            throw new InvalidOperationException($"gzip failed to compress {source.Length} bytes at level {level}.");
        }

        target.Advance(size);
    }

    public void Decompress(ReadOnlySpan<byte> source, int maxBytes, PooledBuffer target)
    {
        long limit = (long)target.Length + maxBytes;
        using var decoder = new GZipDecoder();
        bool isLast;
        do
        {
            source = source[ReadPiece(decoder, source, target, out isLast)..];
            if (target.Length > limit)
            {
                throw new DecompressionLimitException(maxBytes);
            }
        }
        while (!isLast);
    }

    /// <summary>
    /// Appends a piece, and returns how many bytes were consumed. Another member may follow the end of a member. Any
    /// other bytes there are ignored, as in Java.
    /// </summary>
    private static int ReadPiece(GZipDecoder decoder, ReadOnlySpan<byte> source, PooledBuffer target, out bool isLast)
    {
        OperationStatus status = decoder.Decompress(source, target.GetSpan(ChunkSize), out int consumed, out int written);
        bool endsMember = status == OperationStatus.Done;
        bool isStuck = !endsMember && consumed == 0 && written == 0;
        if (status == OperationStatus.InvalidData || isStuck)
        {
            throw new InvalidRecordsException("The gzip stream is malformed or truncated.");
        }

        target.Advance(written);
        isLast = endsMember && !source[consumed..].StartsWith(Magic);
        if (endsMember && !isLast)
        {
            decoder.Reset();
        }

        return consumed;
    }

    public sealed class Pieces(ReadOnlyMemory<byte> source) : PieceDecoder
    {
        private readonly GZipDecoder _decoder = new();
        private ReadOnlyMemory<byte> _rest = source;

        public override bool Read(PooledBuffer target)
        {
            _rest = _rest[ReadPiece(_decoder, _rest.Span, target, out bool isLast)..];
            return !isLast;
        }

        public override void Dispose()
        {
            _decoder.Dispose();
            base.Dispose();
        }
    }
}
