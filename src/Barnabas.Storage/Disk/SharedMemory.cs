using System.IO.MemoryMappedFiles;
using System.Runtime.Versioning;
using Microsoft.Win32.SafeHandles;

namespace Barnabas.Storage.Disk;

/// <summary>Linux's shared memory. A block is locked while its process runs, so no other can read it. Stateless.</summary>
[SupportedOSPlatform("linux")]
internal sealed class SharedMemory : IHostMemory
{
    private const string Folder = "/dev/shm";
    private const UnixFileMode Private = UnixFileMode.UserRead | UnixFileMode.UserWrite;

    public byte[]? Read(string name) => Translated(() =>
    {
        string path = Path.Combine(Folder, name);

        // Every user may create files there.
        return File.Exists(path) && File.GetUnixFileMode(path) == Private ? File.ReadAllBytes(path) : null;
    });

    public IDiskFile Create(string name) => Translated(() =>
    {
        if (new DriveInfo(Folder).DriveType != DriveType.Ram)
        {
            throw new IOException($"{Folder} is not a file system in memory.");
        }

        Delete(name);
        var options = new FileStreamOptions
        {
            Mode = FileMode.CreateNew,
            Access = FileAccess.ReadWrite,
            Share = FileShare.None,
            UnixCreateMode = Private,
        };
        return new Block(new FileStream(Path.Combine(Folder, name), options));
    });

    public void Delete(string name)
    {
        string path = Path.Combine(Folder, name);
        if (File.Exists(path))
        {
            FileDisk.Instance.DeleteFile(path);
        }
    }

    private static T Translated<T>(Func<T> call)
    {
        try
        {
            return call();
        }
        catch (UnauthorizedAccessException refusal)
        {
            throw new IOException(refusal.Message, refusal);
        }
    }

    /// <summary>The garbage collector unmaps its views, so that a write needs no lock against growing and closing.</summary>
    private sealed class Block(FileStream file) : IDiskFile
    {
        private volatile SafeMemoryMappedViewHandle? _view;

        public SafeFileHandle? Handle => null;

        public long Length { get; private set; }

        public int Read(Span<byte> destination, long position) => RandomAccess.Read(file.SafeFileHandle, destination, position);

        public void Write(ReadOnlySpan<byte> bytes, long position) => _view!.WriteSpan((ulong)position, bytes);

        public void SetLength(long length)
        {
            // Touching a mapped page for which there is no room would kill the process.
            RandomAccess.Write(file.SafeFileHandle, new byte[length - Length], Length);
            using var map = MemoryMappedFile.CreateFromFile(
                file, mapName: null, length, MemoryMappedFileAccess.ReadWrite, HandleInheritability.None, leaveOpen: true);
            _view = Translated(() => map.CreateViewAccessor()).SafeMemoryMappedViewHandle;
            Length = length;
        }

        public void Flush()
        {
        }

        public void Dispose() => file.Dispose();
    }
}
