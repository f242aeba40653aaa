using System.Runtime.InteropServices;

namespace Barnabas.Protocol.Records;

/// <summary>Linux's libzstd, which unlike <see cref="ManagedZstd"/> needs no warm-up (docs/decisions/0034-codec-libraries.md).</summary>
internal sealed unsafe partial class SystemZstd : IZstdLibrary
{
    private const string Library = "libzstd.so.1";
    private const int OldestVersion = 1_04_00;

    /// <summary>Null if this machine does not have the library.</summary>
    public static SystemZstd? Instance { get; } = SystemLibrary.HasVersion(ZSTD_versionNumber, OldestVersion) ? new() : null;

    public bool IsError(nuint result) => ZSTD_isError(result) != 0;

    public nuint CompressBound(nuint size) => ZSTD_compressBound(size);

    public nuint Compress(byte* target, nuint capacity, byte* source, nuint size, int level) => ZSTD_compress(target, capacity, source, size, level);

    public nint CreateContext() => ZSTD_createDCtx();

    public void FreeContext(nint context) => _ = ZSTD_freeDCtx(context);

    public nuint DecompressStream(nint context, ZstdBuffer* target, ZstdBuffer* source) => ZSTD_decompressStream(context, target, source);

    [LibraryImport(Library)]
    private static partial int ZSTD_versionNumber();

    [LibraryImport(Library)]
    private static partial nuint ZSTD_compressBound(nuint size);

    [LibraryImport(Library)]
    private static partial nuint ZSTD_compress(byte* target, nuint capacity, byte* source, nuint size, int level);

    [LibraryImport(Library)]
    private static partial uint ZSTD_isError(nuint result);

    [LibraryImport(Library)]
    private static partial nint ZSTD_createDCtx();

    [LibraryImport(Library)]
    private static partial nuint ZSTD_freeDCtx(nint context);

    [LibraryImport(Library)]
    private static partial nuint ZSTD_decompressStream(nint context, ZstdBuffer* target, ZstdBuffer* source);
}
