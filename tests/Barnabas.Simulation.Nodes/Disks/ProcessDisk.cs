using Barnabas.Storage.Disk;
using Barnabas.Storage.Disk.Watching;
using Microsoft.Win32.SafeHandles;

namespace Barnabas.Simulation.Nodes.Disks;

/// <summary>
/// The disks of a machine as one process sees them, of which one may be full. It then takes no new files or directories, and a file grows only to the end of its
/// last block. Reading, overwriting, renaming and deleting still work. One may also have failed, and can then only be read. Syncs may be slow,
/// or fail.
/// </summary>
/// <param name="disk">Holds the files.</param>
/// <param name="process">Uses the disks. If it was replaced, it has disks of its own, without faults.</param>
/// <param name="faults">What is wrong with the machine's disks.</param>
/// <param name="onFailedSync">Gets the directory with the fault, and the path that could not be synced.</param>
internal sealed class ProcessDisk(IDisk disk, Process process, DiskFaults faults, Action<string, string> onFailedSync) : IDisk
{
    private const int IoError = 5;
    private const int NoSpace = 28;
    private const int BlockBytes = 64;

    private static readonly TimeSpan SlowestSync = TimeSpan.FromSeconds(2);

    private readonly HashSet<string> _refusing = [];

    /// <summary>The files and directories whose sync has failed. No later sync makes up for that.</summary>
    private readonly HashSet<string> _unsynced = [];

    private (string? Directory, long Until) _hang;

    /// <summary>The directory in which a sync of this process has failed, if any.</summary>
    public string? UnsyncedDirectory { get; private set; }

    /// <summary>Whether the process has got an error from a failed disk.</summary>
    public bool HasFailed { get; private set; }

    private long Room => faults.Room ?? 0;

    /// <summary>Whether the process has been refused space in a directory.</summary>
    public bool HasRefused(string directory) => _refusing.Contains(directory);

    /// <summary>No event can block, so the broker's watch is shown a write that lasts, and each sync holds up its threads meanwhile.</summary>
    public void Hang(DiskActivity activity, TimeSpan duration)
    {
        _hang = (activity.Directory, process.World.Now + duration.Ticks);
        process.In(duration, activity.Begin(DiskCall.Write, activity.Directory).Dispose);
    }

    public IDiskFile Open(string path, bool create) =>
        create && IsFull(path) && Room == 0 && !disk.FileExists(path) ? throw Refuse() : new OpenFile(this, path, disk.Open(create ? Writable(path) : path, create));

    public bool FileExists(string path) => disk.FileExists(path);

    public long FileLength(string path) => disk.FileLength(path);

    public long LastModified(string path) => disk.LastModified(path);

    public void SetLastModified(string path, long milliseconds) => disk.SetLastModified(path, milliseconds);

    public void DeleteFile(string path)
    {
        long length = faults.IsFullForGood && disk.FileExists(path) ? disk.FileLength(path) : 0;
        disk.DeleteFile(Writable(path));
        OnResized(path, length, 0);
    }

    public void MoveFile(string from, string to) => disk.MoveFile(Writable(from), to);

    public bool DirectoryExists(string path) => disk.DirectoryExists(path);

    public void CreateDirectory(string path)
    {
        if (IsFull(path) && Room == 0 && !disk.DirectoryExists(path))
        {
            throw Refuse();
        }

        disk.CreateDirectory(Writable(path));
    }

    public void MoveDirectory(string from, string to) => disk.MoveDirectory(Writable(from), to);

    public void DeleteDirectory(string path)
    {
        long length = faults.IsFullForGood && disk.DirectoryExists(path) ? disk.Files(path).Sum(name => Blocks(disk.FileLength(Path.Combine(path, name)))) : 0;
        disk.DeleteDirectory(Writable(path));
        OnResized(path, length, 0);
    }

    public string[] Files(string directory) => disk.Files(directory);

    public string[] Directories(string directory) => disk.Directories(directory);

    public IDisposable? TryLock(string path) => disk.TryLock(Writable(path));

    public (long Total, long Usable) Space(string path) => IsFull(path) ? (faults.Size ?? disk.Space(path).Total, Room) : disk.Space(path);

    public void SyncDirectory(string path) => Sync(path, () => disk.SyncDirectory(path));

    public bool IsFull(string path) => Has(faults.FullDirectory, path);

    private static long Blocks(long bytes) => (bytes + BlockBytes - 1) / BlockBytes * BlockBytes;

    private bool Has(string? faulty, string path) => !process.IsReplaced && DiskFaults.Covers(faulty, path);

    private void OnResized(string path, long before, long after)
    {
        if (faults.IsFullForGood && IsFull(path))
        {
            faults.Room = Math.Max(0, Room + Blocks(before) - Blocks(after));
        }
    }

    private void Sync(string path, Action sync)
    {
        Writable(path);
        if (Has(faults.SlowDirectory, path))
        {
            process.Working?.Occupy(SlowestSync * process.Random.NextDouble());
        }

        if (Has(_hang.Directory, path))
        {
            process.Working?.Occupy(new TimeSpan(_hang.Until - process.World.Now));
        }

        if (Has(faults.FailsNextSync, path))
        {
            UnsyncedDirectory = faults.FailsNextSync!;
            faults.FailsNextSync = null;
            _unsynced.Add(path);
            Strand(UnsyncedDirectory);
            onFailedSync(UnsyncedDirectory, path);
            IOException cause = process.Random.Next(2) == 0 ? new("No space left on device", NoSpace) : new("Input/output error", IoError);
            throw new SyncFailedException(path, cause.Message, cause);
        }

        if (!_unsynced.Contains(path))
        {
            sync();
        }
    }

    private string Writable(string path)
    {
        if (Has(faults.FailedDirectory, path))
        {
            HasFailed = true;
            Strand(faults.FailedDirectory!);
            throw new IOException("Input/output error", IoError);
        }

        return path;
    }

    private void Strand(string directory)
    {
        foreach (string name in disk.DirectoryExists(directory) ? disk.Directories(directory) : [])
        {
            // A topic's name may have dots too.
            bool hasEnding = !char.IsAsciiDigit(name[^1]) && name.Contains('.', StringComparison.Ordinal);
            faults.Stranded[hasEnding ? name[..name.LastIndexOf('.')] : name] = directory;
        }
    }

    private IOException Refuse()
    {
        _refusing.Add(faults.FullDirectory!);
        return new("No space left on device", NoSpace);
    }

    private sealed class OpenFile(ProcessDisk disk, string path, IDiskFile file) : IDiskFile
    {
        public SafeFileHandle? Handle => null;

        public long Length => file.Length;

        public int Read(Span<byte> destination, long position) => file.Read(destination, position);

        public void Write(ReadOnlySpan<byte> bytes, long position)
        {
            long before = Length;
            long room = disk.IsFull(disk.Writable(path)) ? Blocks(before) + disk.Room - position : long.MaxValue;
            if (room > 0)
            {
                file.Write(bytes[..(int)Math.Min(room, bytes.Length)], position);
                disk.OnResized(path, before, Length);
            }

            if (bytes.Length > Math.Max(room, 0))
            {
                throw disk.Refuse();
            }
        }

        public void SetLength(long length)
        {
            disk.Writable(path);
            long before = Length;
            file.SetLength(length);
            disk.OnResized(path, before, length);
        }

        public void Flush() => disk.Sync(path, file.Flush);

        public void Dispose() => file.Dispose();
    }
}
