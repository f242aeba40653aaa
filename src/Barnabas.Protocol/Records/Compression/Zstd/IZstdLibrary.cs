namespace Barnabas.Protocol.Records;

/// <summary>
/// The functions of zstd.h that we use. Those that return a size may return an error code instead: see <see cref="IsError"/>. Implementations are
/// thread-safe, but a context is not.
/// </summary>
internal unsafe interface IZstdLibrary
{
    bool IsError(nuint result);

    nuint CompressBound(nuint size);

    nuint Compress(byte* target, nuint capacity, byte* source, nuint size, int level);

    /// <summary>A context for <see cref="DecompressStream"/>, or 0 if there is no memory for it.</summary>
    nint CreateContext();

    void FreeContext(nint context);

    /// <summary>Advances the positions of both buffers. Returns 0 at the end of a frame.</summary>
    nuint DecompressStream(nint context, ZstdBuffer* target, ZstdBuffer* source);
}
