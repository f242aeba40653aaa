using System.Buffers.Binary;
using System.IO.Compression;
using System.Runtime.InteropServices;

namespace Barnabas.Protocol.Records;

/// <summary>Gzip, using the platform's zlib. Stateless and thread-safe.</summary>
internal sealed class GzipCodec : ICompressionCodec
{
    /// <summary>The zlib level that Kafka's default of -1 stands for.</summary>
    private const int ZlibDefaultLevel = 6;

    /// <summary>The size of the header, the shortest deflate block, and the trailer with CRC-32 and size.</summary>
    private const int MinSize = 20;

    private const int ChunkSize = 16 * 1024;

    private static ReadOnlySpan<byte> MemberStart => [0x1f, 0x8b, 8];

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
        RequireMinSize(source);
        int total = 0;
        fixed (byte* start = source)
        {
            // The stream classes only take memory by pointer, so the memory stays pinned as long as they exist.
            using var compressed = new UnmanagedMemoryStream(start, source.Length);
            using var gzip = new GZipStream(compressed, CompressionMode.Decompress);
            while (ReadPiece(gzip, source, ref total, target))
            {
                if (total > maxBytes)
                {
                    throw new DecompressionLimitException(maxBytes);
                }
            }
        }
    }

    private static void RequireMinSize(ReadOnlySpan<byte> source)
    {
        if (source.Length < MinSize)
        {
            throw new InvalidRecordsException("The gzip stream is shorter than its header and trailer.");
        }
    }

    /// <summary>Returns false at the end of the stream.</summary>
    private static bool ReadPiece(GZipStream gzip, ReadOnlySpan<byte> source, ref int total, PooledBuffer target)
    {
        int read;
        try
        {
            read = gzip.Read(target.GetSpan(ChunkSize));
        }
        catch (InvalidDataException e)
        {
            throw new InvalidRecordsException("The gzip stream is malformed.", innerException: e);
        }

        if (read == 0 && !IsWhole(source, total))
        {
            throw new InvalidRecordsException("The gzip stream is truncated.");
        }

        target.Advance(read);
        total += read;
        return read > 0;
    }

    /// <summary>
    /// Checks that nothing is missing. The stream class ends silently if the bytes end too early, so truncation is detected from the size in the trailer. That
    /// size only covers the last member, so there is nothing to compare if another one seems to follow.
    /// </summary>
    private static bool IsWhole(ReadOnlySpan<byte> source, int decompressed) =>
        BinaryPrimitives.ReadUInt32LittleEndian(source[^sizeof(uint)..]) == (uint)decompressed || source[1..].IndexOf(MemberStart) >= 0;

    public sealed class Pieces : PieceDecoder
    {
        private readonly ArraySegment<byte> _source;
        private readonly GZipStream _gzip;
        private int _total;

        public Pieces(ReadOnlyMemory<byte> source)
        {
            RequireMinSize(source.Span);
            _source = MemoryMarshal.TryGetArray(source, out ArraySegment<byte> array) ? array : source.ToArray();
            _gzip = new GZipStream(new MemoryStream(_source.Array!, _source.Offset, _source.Count), CompressionMode.Decompress);
        }

        public override bool Read(PooledBuffer target) => ReadPiece(_gzip, _source, ref _total, target);

        public override void Dispose()
        {
            _gzip.Dispose();
            base.Dispose();
        }
    }
}
