using System.IO.Hashing;
using System.Runtime.InteropServices;

namespace Barnabas.Tests;

/// <summary>A file or directory of an <see cref="InodeDisk"/>, with all that a power cut may leave of it.</summary>
internal abstract class Inode
{
    public static ulong HashOf(string text) => XxHash3.HashToUInt64(MemoryMarshal.AsBytes(text.AsSpan()));

    public static ulong Mix(ulong first, ulong second)
    {
        ulong mixed = (first * 0x9E3779B97F4A7C15) + second;
        mixed = (mixed ^ (mixed >> 32)) * 0xD6E8FEB86659FD93;
        return mixed ^ (mixed >> 29);
    }
}
