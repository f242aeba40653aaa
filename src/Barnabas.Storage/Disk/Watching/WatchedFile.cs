using Microsoft.Win32.SafeHandles;

namespace Barnabas.Storage.Disk.Watching;

/// <summary>An open file of a <see cref="WatchedDisk"/>, known by the path at which it was opened.</summary>
internal sealed class WatchedFile(IDiskFile file, string path, DiskActivity activity) : IDiskFile
{
    public SafeFileHandle? Handle => file.Handle;

    public long Length
    {
        get
        {
            using DiskActivity.Scope call = activity.Begin(DiskCall.LookUp, path);
            return file.Length;
        }
    }

    public bool IsCached(long position, int length) => file.IsCached(position, length);

    public int Read(Span<byte> destination, long position)
    {
        using DiskActivity.Scope call = activity.Begin(DiskCall.Read, path);
        return file.Read(destination, position);
    }

    public void Write(ReadOnlySpan<byte> bytes, long position)
    {
        using DiskActivity.Scope call = activity.Begin(DiskCall.Write, path);
        file.Write(bytes, position);
    }

    public void SetLength(long length)
    {
        using DiskActivity.Scope call = activity.Begin(DiskCall.Change, path);
        file.SetLength(length);
    }

    public void Flush()
    {
        using DiskActivity.SyncScope call = activity.BeginSync(path);
#pragma warning disable RS0030 // Passes on what the syncer asks for.
        using SyncSteps.Scope step = activity.Steps.Begin();
        file.Flush();
#pragma warning restore RS0030
    }

    public void FlushData()
    {
        using DiskActivity.SyncScope call = activity.BeginSync(path);
#pragma warning disable RS0030 // Passes on what the syncer asks for.
        using SyncSteps.Scope step = activity.Steps.Begin();
        file.FlushData();
#pragma warning restore RS0030
    }

    public void StartReading(long position, long length)
    {
        using DiskActivity.Scope call = activity.Begin(DiskCall.Read, path);
        file.StartReading(position, length);
    }

    public void StartWriteBack(long position, long length)
    {
        using DiskActivity.Scope call = activity.Begin(DiskCall.Sync, path);
        file.StartWriteBack(position, length);
    }

    public void DropFromCache(long position, long length)
    {
        using DiskActivity.Scope call = activity.Begin(DiskCall.Sync, path);
        file.DropFromCache(position, length);
    }

    public void Dispose()
    {
        using DiskActivity.Scope call = activity.Begin(DiskCall.Change, path);
        file.Dispose();
    }
}
