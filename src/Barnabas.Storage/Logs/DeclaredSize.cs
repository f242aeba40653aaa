using System.Buffers.Binary;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using Barnabas.Storage.Records;

namespace Barnabas.Storage.Logs;

/// <summary>
/// Reads the size that a compressed batch declares for its records, without decompressing them. Only gzip and zstd matter: the other codecs cannot shrink data
/// enough to get an oversized batch past the default <c>max.message.bytes</c>. Stateless.
/// </summary>
internal static class DeclaredSize
{
    private const int MaxDeflateRatio = 1032;
    private const uint ZstdMagic = 0xFD2FB528;

    /// <summary>Returns null unless the batch declares more than a batch may have.</summary>
    public static AppendResult? RefusalOf(ReadOnlySpan<byte> batch) => Of(batch) is > BatchOpener.MaxBytes and ulong declared
        ? AppendResult.Failed(
            ErrorCode.MessageTooLarge,
            $"The record batch takes {declared} bytes decompressed, which exceeds the limit of {BatchOpener.MaxBytes}: send smaller batches.")
        : null;

    /// <summary>Returns 0 if the batch declares no size, or only a small one. A producer can lie, so readers still need a limit of their own.</summary>
    public static ulong Of(ReadOnlySpan<byte> batch)
    {
        ReadOnlySpan<byte> body = batch[RecordBatchHeader.Size..];
        return new RecordBatchHeader(batch).Attributes.Codec switch
        {
            CompressionCodec.Gzip => OfGzip(body),
            CompressionCodec.Zstd => OfZstd(body),
            _ => 0,
        };
    }

    /// <summary>RFC 1952: the last four bytes. An impossible value means that other bytes follow the stream, which decoders ignore.</summary>
    private static ulong OfGzip(ReadOnlySpan<byte> body) =>
        body.Length >= sizeof(uint)
            && BinaryPrimitives.ReadUInt32LittleEndian(body[^sizeof(uint)..]) is var size && size <= (long)body.Length * MaxDeflateRatio ? size : 0;

    /// <summary>RFC 8878: the descriptor after the magic number says where the size is and how wide.</summary>
    private static ulong OfZstd(ReadOnlySpan<byte> body)
    {
        const int MaxHeader = 18, SingleSegment = 0x20;
        if (body.Length < MaxHeader || BinaryPrimitives.ReadUInt32LittleEndian(body) != ZstdMagic)
        {
            return 0;
        }

        int descriptor = body[4];
        int windowBytes = (descriptor & SingleSegment) == 0 ? 1 : 0, dictionaryBytes = (1 << (descriptor & 3)) >> 1;
        ReadOnlySpan<byte> size = body[(5 + windowBytes + dictionaryBytes)..];
        return (descriptor >> 6) switch
        {
            2 => BinaryPrimitives.ReadUInt32LittleEndian(size),
            3 => BinaryPrimitives.ReadUInt64LittleEndian(size),
            _ => 0,
        };
    }
}
