using Barnabas.Protocol.Records;

namespace Barnabas.Protocol.Tests.Records;

/// <summary>Every codec with every library that this machine has.</summary>
internal static class TestCodecs
{
    public static IReadOnlyDictionary<string, ICompressionCodec> All { get; } = Find();

    public static IEnumerable<ICompressionCodec> Of(CompressionCodec codec) => All.Values.Where(each => each.Codec == codec);

    public static byte[] Compress(this ICompressionCodec codec, byte[] bytes, int? level = null)
    {
        using var target = new PooledBuffer();
        codec.Compress(bytes, level ?? codec.Levels.Default, target);
        return target.WrittenMemory.ToArray();
    }

    public static byte[] Decompress(this ICompressionCodec codec, byte[] bytes, int maxBytes)
    {
        using var target = new PooledBuffer();
        codec.Decompress(bytes, maxBytes, target);
        return target.WrittenMemory.ToArray();
    }

    private static Dictionary<string, ICompressionCodec> Find()
    {
        Dictionary<string, ICompressionCodec> all = new()
        {
            ["gzip"] = Compression.For(CompressionCodec.Gzip),
            ["snappy"] = Compression.For(CompressionCodec.Snappy),
            ["managed lz4"] = new Lz4Codec(brokenHeaderChecksum: false, ManagedLz4.Instance),
            ["zstd"] = Compression.For(CompressionCodec.Zstd),
        };
        if (SystemLz4.Instance is { } lz4)
        {
            all["system lz4"] = new Lz4Codec(brokenHeaderChecksum: false, lz4);
        }

        return all;
    }
}
