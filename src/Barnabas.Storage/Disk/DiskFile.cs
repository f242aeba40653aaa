using Microsoft.Win32.SafeHandles;

namespace Barnabas.Storage.Disk;

/// <summary>An open file of the operating system. Thread-safe except for <see cref="Dispose"/>.</summary>
internal sealed class DiskFile(SafeFileHandle handle, string path) : IDiskFile
{
    public SafeFileHandle Handle => handle;

    public long Length => RandomAccess.GetLength(handle);

    public int Read(Span<byte> destination, long position)
    {
        int total = 0;
        while (total < destination.Length)
        {
            int read = DiskWaits.AreRefused
                ? PageCache.Read(handle, destination[total..], position + total)
                : RandomAccess.Read(handle, destination[total..], position + total);
            if (read == 0)
            {
                break;
            }

            total += read;
        }

        return total;
    }

    public void Write(ReadOnlySpan<byte> bytes, long position) => RandomAccess.Write(handle, bytes, position);

    public void SetLength(long length) => RandomAccess.SetLength(handle, length);

    public void Flush() => SystemSync.File(handle, path);

    public void FlushData() => SystemSync.File(handle, path, isDataOnly: true);

    public bool IsCached(long position, int length) => PageCache.Holds(handle, position) && PageCache.Holds(handle, position + length - 1);

    public void StartReading(long position, long length) => PageCache.StartReading(handle, position, length);

    public void StartWriteBack(long position, long length) => PageCache.StartWriteBack(handle, position, length);

    public void DropFromCache(long position, long length) => PageCache.Drop(handle, position, length);

    public void Dispose() => handle.Dispose();
}
