using ZstdSharp.Unsafe;

namespace Barnabas.Protocol.Records;

/// <summary>ZstdSharp, a translation of libzstd that runs wherever .NET does.</summary>
internal sealed unsafe class ManagedZstd : IZstdLibrary
{
    public static ManagedZstd Instance { get; } = new();

    public bool IsError(nuint result) => Methods.ZSTD_isError(result);

    public nuint CompressBound(nuint size) => Methods.ZSTD_compressBound(size);

    public nuint Compress(byte* target, nuint capacity, byte* source, nuint size, int level) => Methods.ZSTD_compress(target, capacity, source, size, level);

    public nint CreateContext() => (nint)Methods.ZSTD_createDCtx();

    public void FreeContext(nint context) => Methods.ZSTD_freeDCtx((ZSTD_DCtx_s*)context);

    public nuint DecompressStream(nint context, ZstdBuffer* target, ZstdBuffer* source) =>
        Methods.ZSTD_decompressStream((ZSTD_DCtx_s*)context, (ZSTD_outBuffer_s*)target, (ZSTD_inBuffer_s*)source);
}
