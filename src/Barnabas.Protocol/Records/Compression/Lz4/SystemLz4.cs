using System.Runtime.InteropServices;

namespace Barnabas.Protocol.Records;

/// <summary>Linux's liblz4, which is faster than <see cref="ManagedLz4"/> (docs/decisions/0034-codec-libraries.md).</summary>
internal sealed unsafe partial class SystemLz4 : ILz4Library
{
    private const string Library = "liblz4.so.1";
    private const int OldestVersion = 1_09_02;

    /// <summary>Null if this machine does not have the library.</summary>
    public static SystemLz4? Instance { get; } = SystemLibrary.HasVersion(LZ4_versionNumber, OldestVersion) ? new() : null;

    public int Compress(byte* source, int size, byte* target, int capacity, int level) =>
        level == 0 ? LZ4_compress_default(source, target, size, capacity) : LZ4_compress_HC(source, target, size, capacity, level);

    public int Decompress(byte* source, int size, byte* target, int capacity, int history) =>
        LZ4_decompress_safe_usingDict(source, target, size, capacity, target - history, history);

    [LibraryImport(Library)]
    private static partial int LZ4_versionNumber();

    [LibraryImport(Library)]
    private static partial int LZ4_compress_default(byte* source, byte* target, int size, int capacity);

    [LibraryImport(Library)]
    private static partial int LZ4_compress_HC(byte* source, byte* target, int size, int capacity, int level);

    [LibraryImport(Library)]
    private static partial int LZ4_decompress_safe_usingDict(byte* source, byte* target, int size, int capacity, byte* dictionary, int dictionarySize);
}
