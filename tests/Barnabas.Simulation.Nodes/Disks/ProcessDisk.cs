using Barnabas.Storage.Disk;
using Microsoft.Win32.SafeHandles;

namespace Barnabas.Simulation.Nodes.Disks;

/// <summary>
/// The disks of a machine as one process sees them, of which one may be full. It then takes no new files or directories, and a file grows only to the end of its
/// last block. Reading, overwriting, renaming and deleting still work. One may also have failed, and can then only be read.
/// </summary>
/// <param name="disk">Holds the files.</param>
/// <param name="fullDirectory">Returns the directory whose disk is full now, or null.</param>
/// <param name="failedDirectory">Returns the directory whose disk has failed, or null.</param>
internal sealed class ProcessDisk(IDisk disk, Func<string?> fullDirectory, Func<string?> failedDirectory) : IDisk
{
    private const int IoError = 5;
    private const int NoSpace = 28;
    private const int BlockBytes = 64;

    private readonly HashSet<string> _refusing = [];

    /// <summary>Whether the process has got an error from a failed disk.</summary>
    public bool HasFailed { get; private set; }

    public bool HasRefusedAny => _refusing.Count > 0;

    /// <summary>Whether the process has been refused space in a directory.</summary>
    public bool HasRefused(string directory) => _refusing.Contains(directory);

    public IDiskFile Open(string path, bool create) =>
        create && IsFull(path) && !disk.FileExists(path) ? throw Refuse() : new OpenFile(this, path, disk.Open(create ? Writable(path) : path, create));

    public bool FileExists(string path) => disk.FileExists(path);

    public long FileLength(string path) => disk.FileLength(path);

    public long LastModified(string path) => disk.LastModified(path);

    public void SetLastModified(string path, long milliseconds) => disk.SetLastModified(path, milliseconds);

    public void DeleteFile(string path) => disk.DeleteFile(Writable(path));

    public void MoveFile(string from, string to) => disk.MoveFile(Writable(from), to);

    public bool DirectoryExists(string path) => disk.DirectoryExists(path);

    public void CreateDirectory(string path)
    {
        if (IsFull(path) && !disk.DirectoryExists(path))
        {
            throw Refuse();
        }

        disk.CreateDirectory(Writable(path));
    }

    public void MoveDirectory(string from, string to) => disk.MoveDirectory(Writable(from), to);

    public void DeleteDirectory(string path) => disk.DeleteDirectory(Writable(path));

    public string[] Files(string directory) => disk.Files(directory);

    public string[] Directories(string directory) => disk.Directories(directory);

    public IDisposable? TryLock(string path) => disk.TryLock(Writable(path));

    public (long Total, long Usable) Space(string path) => IsFull(path) ? disk.Space(path) with { Usable = 0 } : disk.Space(path);

    public void SyncDirectory(string path) => disk.SyncDirectory(Writable(path));

    public bool IsFull(string path) => fullDirectory() is { } full && path.StartsWith(Path.GetFullPath(full), StringComparison.Ordinal);

    private string Writable(string path)
    {
        if (failedDirectory() is { } failed && path.StartsWith(Path.GetFullPath(failed), StringComparison.Ordinal))
        {
            HasFailed = true;
            throw new IOException("Input/output error", IoError);
        }

        return path;
    }

    private IOException Refuse()
    {
        _refusing.Add(fullDirectory()!);
        return new("No space left on device", NoSpace);
    }

    private sealed class OpenFile(ProcessDisk disk, string path, IDiskFile file) : IDiskFile
    {
        public SafeFileHandle? Handle => null;

        public long Length => file.Length;

        public int Read(Span<byte> destination, long position) => file.Read(destination, position);

        public void Write(ReadOnlySpan<byte> bytes, long position)
        {
            long room = disk.IsFull(disk.Writable(path)) ? ((Length + BlockBytes - 1) / BlockBytes * BlockBytes) - position : long.MaxValue;
            if (room > 0)
            {
                file.Write(bytes[..(int)Math.Min(room, bytes.Length)], position);
            }

            if (bytes.Length > Math.Max(room, 0))
            {
                throw disk.Refuse();
            }
        }

        public void SetLength(long length)
        {
            disk.Writable(path);
            file.SetLength(length);
        }

        public void Flush()
        {
            disk.Writable(path);
            file.Flush();
        }

        public void Dispose() => file.Dispose();
    }
}
