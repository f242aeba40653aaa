using Barnabas.Storage.Disk;
using Barnabas.Storage.Tests.CrashStates;
using Microsoft.Win32.SafeHandles;

namespace Barnabas.Storage.Tests.Journaling;

/// <summary>Lets many threads use a <see cref="CrashDisk"/>. Each call gives up the processor first, which makes races likely.</summary>
internal sealed class SerializedDisk(CrashDisk disk) : IDisk
{
    private readonly Lock _gate = new();

    public DiskState State => Call(() => disk.State);

    public IDiskFile Open(string path, bool create) => new SerializedFile(this, Call(() => disk.Open(path, create)));

    public bool FileExists(string path) => Call(() => disk.FileExists(path));

    public long FileLength(string path) => Call(() => disk.FileLength(path));

    public long LastModified(string path) => Call(() => disk.LastModified(path));

    public void SetLastModified(string path, long milliseconds) => Call(() => disk.SetLastModified(path, milliseconds));

    public void DeleteFile(string path) => Call(() => disk.DeleteFile(path));

    public void MoveFile(string from, string to) => Call(() => disk.MoveFile(from, to));

    public bool DirectoryExists(string path) => Call(() => disk.DirectoryExists(path));

    public void CreateDirectory(string path) => Call(() => disk.CreateDirectory(path));

    public void MoveDirectory(string from, string to) => Call(() => disk.MoveDirectory(from, to));

    public void DeleteDirectory(string path) => Call(() => disk.DeleteDirectory(path));

    public string[] Files(string directory) => Call(() => disk.Files(directory));

    public string[] Directories(string directory) => Call(() => disk.Directories(directory));

    public IDisposable? TryLock(string path) => Call(() => disk.TryLock(path));

    public (long Total, long Usable) Space(string path) => Call(() => disk.Space(path));

    public void SyncDirectory(string path) => Call(() => disk.SyncDirectory(path));

    private Lock.Scope Enter()
    {
        Thread.Yield();
        return _gate.EnterScope();
    }

    private T Call<T>(Func<T> call)
    {
        using Lock.Scope scope = Enter();
        return call();
    }

    private void Call(Action call)
    {
        using Lock.Scope scope = Enter();
        call();
    }

    private sealed class SerializedFile(SerializedDisk owner, IDiskFile file) : IDiskFile
    {
        public SafeFileHandle? Handle => null;

        public long Length => owner.Call(() => file.Length);

        public int Read(Span<byte> destination, long position)
        {
            using Lock.Scope scope = owner.Enter();
            return file.Read(destination, position);
        }

        public void Write(ReadOnlySpan<byte> bytes, long position)
        {
            using Lock.Scope scope = owner.Enter();
            file.Write(bytes, position);
        }

        public void SetLength(long length) => owner.Call(() => file.SetLength(length));

        public void Flush() => owner.Call(file.Flush);

        public void Dispose() => owner.Call(file.Dispose);
    }
}
