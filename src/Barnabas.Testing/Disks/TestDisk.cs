using Barnabas.Storage.Disk;

namespace Barnabas.Testing.Disks;

/// <summary>
/// A disk that a test can fill up or stall. Writes that no longer fit fail as on a full disk; while the disk is stalled, every operation that cannot be served
/// from memory blocks. Thread-safe.
/// </summary>
public sealed class TestDisk : IDisk
{
    private const int NoSpace = 28;

    private readonly IDisk _disk;
    private readonly ManualResetEventSlim _runs = new(initialState: true);
    private readonly TestPageCache _cache = new();
    private long _room = long.MaxValue;
    private int _flushes;

    /// <param name="disk">Holds the files.</param>
    internal TestDisk(IDisk disk) => _disk = disk;

    /// <summary>
    /// The number of bytes that can still be written. A larger write stores what fits and then fails. Reading and deleting still work.
    /// </summary>
    public long Room
    {
        get => Volatile.Read(ref _room);
        set => Volatile.Write(ref _room, value);
    }

    /// <summary>Makes the disk full: nothing more can be written.</summary>
    public void Fill() => Room = 0;

    /// <summary>Frees the disk, so that writes succeed again.</summary>
    public void MakeRoom() => Room = long.MaxValue;

    /// <summary>The number of file flushes so far.</summary>
    public int Flushes => Volatile.Read(ref _flushes);

    /// <summary>Blocks flushes, file creation and reads of uncached pages (see <see cref="DropCaches"/>) until <see cref="Resume"/>.</summary>
    public void Stall() => _runs.Reset();

    /// <summary>Ends <see cref="Stall"/>.</summary>
    public void Resume() => _runs.Set();

    /// <summary>Evicts all file contents from the page cache, so that the next read goes to the disk.</summary>
    public void DropCaches() => _cache.Drop();

    /// <summary>
    /// Whether the files need not survive a power failure. Syncs then stall and count as usual, but do not reach the drive.
    /// </summary>
    internal bool IsTemporary { get; init; }

    /// <summary>Called before each write. A test can block in it to simulate a slow disk.</summary>
    internal Action? OnWrite { get; set; }

    /// <summary>Like <see cref="OnWrite"/>, with the file's path and the position.</summary>
    internal Action<string, long>? OnWriteTo { get; set; }

    IDiskFile IDisk.Open(string path, bool create) => Open(path, create);

    internal IDiskFile Open(string path, bool create)
    {
        DiskWaits.Announce();
        if (create && !_disk.FileExists(path))
        {
            if (Room <= 0)
            {
                throw Full();
            }

            _runs.Wait();
        }

        return new TestFile(this, path, _disk.Open(path, create));
    }

    public bool FileExists(string path) => _disk.FileExists(path);

    public long FileLength(string path) => _disk.FileLength(path);

    public long LastModified(string path) => _disk.LastModified(path);

    public void SetLastModified(string path, long milliseconds) => _disk.SetLastModified(path, milliseconds);

    public void DeleteFile(string path) => _disk.DeleteFile(path);

    public void MoveFile(string from, string to) => _disk.MoveFile(from, to);

    public bool DirectoryExists(string path) => _disk.DirectoryExists(path);

    public void CreateDirectory(string path)
    {
        if (Room <= 0 && !_disk.DirectoryExists(path))
        {
            throw Full();
        }

        _disk.CreateDirectory(path);
    }

    public void MoveDirectory(string from, string to) => _disk.MoveDirectory(from, to);

    public void DeleteDirectory(string path) => _disk.DeleteDirectory(path);

    public bool IsLink(string directory) => _disk.IsLink(directory);

    public string[] Files(string directory) => _disk.Files(directory);

    public string[] Directories(string directory) => _disk.Directories(directory);

    public IDisposable? TryLock(string path) => _disk.TryLock(path);

    public (long Total, long Usable) Space(string path)
    {
        var (total, usable) = _disk.Space(path);
        return (total, Math.Min(usable, Room));
    }

    public void SyncDirectory(string path)
    {
        _runs.Wait();
        if (!IsTemporary)
        {
#pragma warning disable RS0030 // Passes on what the syncer asks for.
            _disk.SyncDirectory(path);
#pragma warning restore RS0030
        }
    }

    /// <summary>Called before each flush of a file.</summary>
    internal Action? OnFlush { get; set; }

    internal static IOException Full() => new("No space left on device: the test has filled the disk.", NoSpace);

    internal void WaitUntilItRuns() => _runs.Wait();

    internal void CountFlush() => Interlocked.Increment(ref _flushes);

    internal bool IsCached(string path, long position, int length) => _cache.Holds(path, position, length);

    internal void Cache(string path, long position, int length) => _cache.Add(path, position, length);

    /// <summary>Takes up to this many bytes of the remaining room, and returns how many were available.</summary>
    internal int Take(int bytes)
    {
        long room = Room;
        while (true)
        {
            int granted = (int)Math.Min(bytes, Math.Max(room, 0));
            long seen = Interlocked.CompareExchange(ref _room, room == long.MaxValue ? room : room - granted, room);
            if (seen == room)
            {
                return granted;
            }

            room = seen;
        }
    }
}
