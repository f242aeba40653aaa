using System.ComponentModel;
using Barnabas.Protocol.Records;

namespace Barnabas.Storage;

/// <summary><c>compression.type</c>: one codec forevery batch, or whichever the producer chose.</summary>
[Obsolete(InternalUse.Message, DiagnosticId = InternalUse.DiagnosticId), EditorBrowsable(EditorBrowsableState.Never)]
public enum TopicCompression : byte
{
    Uncompressed = CompressionCodec.None,
    Gzip = CompressionCodec.Gzip,
    Snappy = CompressionCodec.Snappy,
    Lz4 = CompressionCodec.Lz4,
    Zstd = CompressionCodec.Zstd,
    Producer = byte.MaxValue,
}
