using System.IO.Compression;
using System.Runtime.InteropServices;

namespace Barnabas.Protocol.Records;

/// <summary>Gzip, using the platform's zlib. Stateless and thread-safe.</summary>
internal sealed class GzipCodec : ICompressionCodec
{
    /// <summary>The zlib level that Kafka's default of -1 stands for.</summary>
    private const int ZlibDefaultLevel = 6;

    private const int ChunkSize = 16 * 1024;

    public CompressionCodec Codec => CompressionCodec.Gzip;

    public CompressionLevels Levels { get; } = new(-1, 9, -1);

    public void Compress(ReadOnlySpan<byte> source, int level, PooledBuffer target)
    {
        var options = new ZLibCompressionOptions { CompressionLevel = level < 0 ? ZlibDefaultLevel : Math.Min(level, Levels.Max) };
        using var gzip = new GZipStream(new PooledBufferStream(target), options);
        gzip.Write(source);
    }

    public unsafe void Decompress(ReadOnlySpan<byte> source, int maxBytes, PooledBuffer target)
    {
        if (source.IsEmpty)
        {
            throw Malformed();
        }

        long limit = (long)target.Length + maxBytes;
        fixed (byte* start = source)
        {
            // The stream classes only take memory by pointer, so the memory stays pinned as long as they exist.
            using var compressed = new UnmanagedMemoryStream(start, source.Length);
            using var gzip = Open(compressed);
            while (ReadPiece(gzip, target))
            {
                if (target.Length > limit)
                {
                    throw new DecompressionLimitException(maxBytes);
                }
            }
        }
    }

    private static GZipStream Open(Stream source) => new(new GzipInput(source), CompressionMode.Decompress);

    /// <summary>Returns false at the end of the stream.</summary>
    private static bool ReadPiece(GZipStream gzip, PooledBuffer target)
    {
        try
        {
            int read = gzip.Read(target.GetSpan(ChunkSize));
            target.Advance(read);
            return read > 0;
        }
        catch (InvalidDataException e)
        {
            throw Malformed(e);
        }
    }

    private static InvalidRecordsException Malformed(Exception? reason = null) =>
        new("The gzip stream is malformed or truncated.", innerException: reason);

    public sealed class Pieces : PieceDecoder
    {
        private readonly GZipStream _gzip;

        public Pieces(ReadOnlyMemory<byte> source)
        {
            ArraySegment<byte> bytes = MemoryMarshal.TryGetArray(source, out ArraySegment<byte> array) ? array : source.ToArray();
            _gzip = GzipCodec.Open(new MemoryStream(bytes.Array!, bytes.Offset, bytes.Count));
        }

        public override bool Read(PooledBuffer target) => ReadPiece(_gzip, target);

        public override void Dispose()
        {
            _gzip.Dispose();
            base.Dispose();
        }
    }
}
