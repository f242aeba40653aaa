namespace Barnabas.Protocol.Records;

/// <summary>Finds codecs by their number in the batch attributes. Thread-safe; codecs keep no state between calls.</summary>
internal static class Compression
{
    private static readonly GzipCodec Gzip = new();
    private static readonly SnappyCodec Snappy = new();
    private static readonly Lz4Codec Lz4 = new(brokenHeaderChecksum: false);
    private static readonly Lz4Codec Lz4OfMagic0 = new(brokenHeaderChecksum: true);
    private static readonly ZstdCodec Zstd = new();

    /// <param name="codec">Any codec except None.</param>
    /// <param name="magic">The message format, because lz4 frames differ in format 0.</param>
    /// <exception cref="InvalidRecordsException">There is no such codec.</exception>
    public static ICompressionCodec For(CompressionCodec codec, sbyte magic = RecordBatchHeader.CurrentMagic) => codec switch
    {
        CompressionCodec.Gzip => Gzip,
        CompressionCodec.Snappy => Snappy,
        CompressionCodec.Lz4 => magic == 0 ? Lz4OfMagic0 : Lz4,
        CompressionCodec.Zstd => Zstd,
        _ => throw new InvalidRecordsException($"Unknown compression codec {(byte)codec}."),
    };

    /// <summary>Compresses bytes and appends them to <paramref name="target"/>. A null level stands for the codec's default.</summary>
    public static void Compress(
        CompressionCodec codec, ReadOnlySpan<byte> source, PooledBuffer target, int? level = null, sbyte magic = RecordBatchHeader.CurrentMagic)
    {
        ICompressionCodec implementation = For(codec, magic);
        implementation.Compress(source, level ?? implementation.Levels.Default, target);
    }

    /// <summary>Decompresses into a new buffer that the caller must dispose.</summary>
    /// <exception cref="InvalidRecordsException">
    /// The bytes were not written by this codec, or decompress to more than <paramref name="maxBytes"/>.
    /// </exception>
    public static PooledBuffer Decompress(
        CompressionCodec codec, ReadOnlySpan<byte> source, int maxBytes, sbyte magic = RecordBatchHeader.CurrentMagic) =>
        Decompress(For(codec, magic), source, maxBytes, (int)Math.Min(maxBytes, 4L * source.Length));

    internal static PooledBuffer Decompress(ICompressionCodec implementation, ReadOnlySpan<byte> source, int maxBytes, int capacity)
    {
        var target = new PooledBuffer(capacity);
        try
        {
            implementation.Decompress(source, maxBytes, target);
            return target;
        }
        catch
        {
            target.Dispose();
            throw;
        }
    }
}
