using System.Numerics;
using Barnabas.Memory;

namespace Barnabas.Storage.Segments;

/// <summary>
/// The read buffer of one recovery thread, which owns it. Allocated when there is something to read, reused for
/// each segment, and grown only for a larger segment or batch.
/// </summary>
internal sealed class ScanBuffer
{
    // Small enough to stay in the processor's cache between the read and the CRC check, large enough to make the cost of system calls negligible.
    private const int ReadSize = 512 * 1024;

    public byte[] Bytes { get; private set; } = [];

    /// <param name="size">The bytes that have to fit.</param>
    /// <param name="unread">The bytes that are left to scan. A small log does not need the whole buffer.</param>
    /// <param name="used">The bytes at the beginning that are kept.</param>
    public void Fit(int size, long unread, int used)
    {
        int readSize = (int)BitOperations.RoundUpToPowerOf2((uint)Math.Clamp(unread, 0, ReadSize));
        int wanted = Math.Max(size, readSize);
        if (wanted > Bytes.Length)
        {
            byte[] bytes = LargeArrays.Allocate(wanted);
            Bytes.AsSpan(0, used).CopyTo(bytes);
            Bytes = bytes;
        }
    }
}
