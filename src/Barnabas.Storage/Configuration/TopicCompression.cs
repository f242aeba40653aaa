using Barnabas.Protocol.Records;

namespace Barnabas.Storage.Configuration;

/// <summary><c>compression.type</c>: one codec forevery batch, or whichever the producer chose.</summary>
internal enum TopicCompression : byte
{
    Uncompressed = CompressionCodec.None,
    Gzip = CompressionCodec.Gzip,
    Snappy = CompressionCodec.Snappy,
    Lz4 = CompressionCodec.Lz4,
    Zstd = CompressionCodec.Zstd,
    Producer = byte.MaxValue,
}
