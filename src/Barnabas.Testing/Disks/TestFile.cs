using Barnabas.Storage.Disk;
using Microsoft.Win32.SafeHandles;

namespace Barnabas.Testing.Disks;

/// <summary>An open file of a <see cref="TestDisk"/>.</summary>
internal sealed class TestFile(TestDisk disk, string path, IDiskFile file) : IDiskFile
{
    public SafeFileHandle? Handle => file.Handle;

    public long Length => file.Length;

    public int Read(Span<byte> destination, long position)
    {
        if (!disk.IsCached(path, position, destination.Length))
        {
            DiskWaits.Announce();
            disk.WaitUntilItRuns();
            disk.Cache(path, position, destination.Length);
        }

        return file.Read(destination, position);
    }

    public void Write(ReadOnlySpan<byte> bytes, long position)
    {
        disk.OnWrite?.Invoke();
        disk.OnWriteTo?.Invoke(path, position);
        int granted = disk.Take(bytes.Length);
        file.Write(bytes[..granted], position);
        disk.Cache(path, position, granted);
        if (granted < bytes.Length)
        {
            throw TestDisk.Full();
        }
    }

    public void SetLength(long length) => file.SetLength(length);

    public void Flush()
    {
        disk.WaitUntilItRuns();
        disk.OnFlush?.Invoke();
        disk.CountFlush();
        if (!disk.IsTemporary)
        {
#pragma warning disable RS0030 // Passes on what the syncer asks for.
            file.Flush();
#pragma warning restore RS0030
        }
    }

    public bool IsCached(long position, int length) => disk.IsCached(path, position, length);

    public void StartWriteBack(long position, long length) => file.StartWriteBack(position, length);

    public void DropFromCache(long position, long length) => file.DropFromCache(position, length);

    public void Dispose() => file.Dispose();
}
