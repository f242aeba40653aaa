namespace Barnabas.Storage.Segments;

/// <summary>
/// The read buffer of one recovery thread, which owns it. Allocated when there is something to read, reused for
/// each segment, and grown only for a larger batch.
/// </summary>
internal sealed class ScanBuffer
{
    // Small enough to stay in the processor's cache between the read and the CRC check, large enough to make the cost of system calls negligible.
    private const int InitialSize = 512 * 1024;

    public byte[] Bytes { get; private set; } = [];

    public void Grow(int size, int used)
    {
        byte[] bytes = new byte[Math.Max(size, InitialSize)];
        Bytes.AsSpan(0, used).CopyTo(bytes);
        Bytes = bytes;
    }
}
