using System.IO.MemoryMappedFiles;
using Barnabas.Protocol.Diagnostics;
using Microsoft.Win32.SafeHandles;

namespace Barnabas.Storage.Disk;

/// <summary>Linux's shared memory, which is written without a system call. Stateless.</summary>
internal sealed class SharedMemory() : HostFiles(Folder)
{
    private const string Folder = "/dev/shm";

    /// <summary>Whether the process that replaces this one will have the same shared memory.</summary>
    public static bool OutlastsProcess()
    {
        try
        {
            bool isInPod = Environment.GetEnvironmentVariable("KUBERNETES_SERVICE_HOST") is not null;
            return LinuxPaths.AreOn && IsLasting(File.ReadLines("/proc/self/mounts"), isInPod);
        }
        catch (Exception hidden) when (hidden is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    /// <summary>Container runtimes call their mount "shm". It ends with the container, unless it belongs to a pod.</summary>
    public static bool IsLasting(IEnumerable<string> mounts, bool isInPod) =>
        mounts.Select(static line => line.Split(' ')).LastOrDefault(static mount => mount is [_, Folder, ..])
            is [var source, _, "tmpfs", ..] && (source != "shm" || isInPod);

    protected override byte[] ContentOf(string name, byte[] file) => file;

    protected override IDiskFile BlockOf(string name, FileStream file) => new Block(file);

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
