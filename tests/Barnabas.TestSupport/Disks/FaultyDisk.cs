using Barnabas.Storage.Disk;
using Microsoft.Win32.SafeHandles;

namespace Barnabas.Tests;

/// <summary>A disk that fails, or has a limited number of bytes to write for all its files. By default a real one, under the rules of Windows.</summary>
internal sealed class FaultyDisk(IDisk? below = null) : IDisk
{
    private const int NoSpace = 28;
    private const int IoError = 5;
    private const int TooManyFiles = 24;

    private readonly Lock _gate = new();
    private IDisk _disk = below ?? new WindowsDisk(FileDisk.Instance);
    private int _nowOpen;
    private int _mostOpen;

    /// <summary>Bytes that may still be written; a write that does not fit writes what fits and then fails, as pwrite does.</summary>
    public long Free { get; set; } = long.MaxValue;

    /// <summary>Every write and flush fails as a broken disk does.</summary>
    public bool Broken { get; set; }

    /// <summary>Every flush finds the disk full, although the writes before it went well.</summary>
    public bool FullAtFlush { get; set; }

    /// <summary>Changes that still happen; the one after them happens by half if it is a write, and nothing changes any more, as if the process had been killed.</summary>
    public int ChangesLeft { get; set; } = int.MaxValue;

    /// <summary>Nothing is really flushed, which takes time and which only a loss of power would show.</summary>
    public bool KeepsPower { get; init; }

    /// <summary>Runs within the flush of each file.</summary>
    public Action? Flushing { get; set; }

    /// <summary>Called with the path of a directory before it is synced.</summary>
    public Action<string>? Syncing { get; set; }

    /// <summary>Every read fails.</summary>
    public bool Unreadable { get; set; }

    /// <summary>What the volume says of itself, if not the truth.</summary>
    public long? Usable { get; set; }

    /// <summary>The size that the disk reports together with <see cref="Usable"/>.</summary>
    public long Total { get; init; } = long.MaxValue;

    /// <summary>With so many files open, the process can open no other.</summary>
    public int MayBeOpen { get; set; } = int.MaxValue;

    public Action<string>? CreatingDirectory { get; set; }

    public int NowOpen => Volatile.Read(ref _nowOpen);

    /// <summary>Called with the name of a file after it was read.</summary>
    public Action<string>? HasRead { get; set; }

    /// <summary>Called with the path of a file before it is opened or renamed.</summary>
    public Action<string>? Using { get; set; }

    public Action? DeletingDirectory { get; set; }

    /// <summary>How many times a file was opened.</summary>
    public int Opened { get; private set; }

    public int MostOpen => Volatile.Read(ref _mostOpen);

    /// <summary>Of files and of directories.</summary>
    public int Flushes { get; private set; }

    /// <summary>What was hinted about cached pages, in order: "write 0+100" or "drop 0+100", before that the file's name.</summary>
    public List<string> Hints { get; } = [];

    public static IOException Full() => new("No space left on device", NoSpace);

    /// <summary>For <see cref="Using"/>: the disk is full for the checkpoints of a log directory.</summary>
    public static void RefuseCheckpoints(string path)
    {
        if (path.EndsWith("-offset-checkpoint.tmp", StringComparison.Ordinal))
        {
            throw Full();
        }
    }

    /// <summary>Leaves only the rules of the system that the test runs on.</summary>
    public void DropWindowsRules() => _disk = FileDisk.Instance;

    public IDiskFile Open(string path, bool create)
    {
        Opened++;
        Using?.Invoke(path);
        if (NowOpen >= MayBeOpen)
        {
            throw new IOException("Too many open files", TooManyFiles);
        }

        if (create && !_disk.FileExists(path))
        {
            Change();
            if (Free <= 0)
            {
                throw Full();
            }
        }

        var file = new FaultyFile(this, Path.GetFileName(path), _disk.Open(path, create));
        int open = Interlocked.Increment(ref _nowOpen);
        for (int most = MostOpen; open > most; most = MostOpen)
        {
            Interlocked.CompareExchange(ref _mostOpen, open, most);
        }

        return file;
    }

    public bool FileExists(string path) => _disk.FileExists(path);

    public long FileLength(string path) => _disk.FileLength(path);

    public long LastModified(string path) => _disk.LastModified(path);

    public void SetLastModified(string path, long milliseconds) => _disk.SetLastModified(path, milliseconds);

    public void DeleteFile(string path)
    {
        if (_disk.FileExists(path))
        {
            CountDown();
        }

        _disk.DeleteFile(path);
    }

    public void MoveFile(string from, string to)
    {
        Using?.Invoke(from);
        Change();
        _disk.MoveFile(from, to);
    }

    public bool DirectoryExists(string path) => _disk.DirectoryExists(path);

    public void CreateDirectory(string path)
    {
        Change();
        CreatingDirectory?.Invoke(path);
        _disk.CreateDirectory(path);
    }

    public void MoveDirectory(string from, string to)
    {
        Using?.Invoke(from);
        Change();
        _disk.MoveDirectory(from, to);
    }

    public void DeleteDirectory(string path)
    {
        CountDown();
        DeletingDirectory?.Invoke();
        _disk.DeleteDirectory(path);
    }

    public bool IsLink(string directory) => _disk.IsLink(directory);

    public string[] Files(string directory) => _disk.Files(directory);

    public string[] Directories(string directory) => _disk.Directories(directory);

    public void SyncDirectory(string path)
    {
        Syncing?.Invoke(path);
        Check();
        Flushes++;
        CheckRoomToSync(path);
        if (!KeepsPower)
        {
            _disk.SyncDirectory(path);
        }
    }

    public IDisposable? TryLock(string path) => _disk.TryLock(path);

    public (long Total, long Usable) Space(string path) => Usable is { } usable ? (Total, usable) : _disk.Space(path);

    private void Change()
    {
        Check();
        CountDown();
    }

    private void CountDown()
    {
        lock (_gate)
        {
            ChangesLeft = ChangesLeft > 0 ? ChangesLeft - 1 : throw new IOException("The process was killed", IoError);
        }
    }

    private void CheckRoomToSync(string path)
    {
        if (FullAtFlush)
        {
            throw new SyncFailedException(path, Full().Message);
        }
    }

    private void Check()
    {
        if (Broken)
        {
            throw new IOException("Input/output error", IoError);
        }
    }

    private sealed class FaultyFile(FaultyDisk disk, string name, IDiskFile file) : IDiskFile
    {
        public SafeFileHandle? Handle => file.Handle;

        public long Length => file.Length;

        public int Read(Span<byte> destination, long position)
        {
            int read = disk.Unreadable ? throw new IOException("Input/output error", IoError) : file.Read(destination, position);
            disk.HasRead?.Invoke(name);
            return read;
        }

        public void Write(ReadOnlySpan<byte> bytes, long position)
        {
            disk.Check();
            if (disk.ChangesLeft == 0)
            {
                disk.ChangesLeft = -1;
                file.Write(bytes[..(bytes.Length / 2)], position);
            }

            disk.CountDown();
            if (bytes.Length > disk.Free)
            {
                file.Write(bytes[..(int)disk.Free], position);
                disk.Free = 0;
                throw Full();
            }

            disk.Free -= bytes.Length;
            file.Write(bytes, position);
        }

        public void SetLength(long length)
        {
            disk.Change();
            file.SetLength(length);
        }

        public void Flush()
        {
            disk.Check();
            if (disk.ChangesLeft <= 0)
            {
                throw new IOException("The process was killed", IoError);
            }

            disk.Flushes++;
            disk.Flushing?.Invoke();
            disk.CheckRoomToSync(name);
            if (!disk.KeepsPower)
            {
                file.Flush();
            }
        }

        public void StartWriteBack(long position, long length)
        {
            disk.Check();
            disk.Hints.Add($"{name} write {position}+{length}");
            file.StartWriteBack(position, length);
        }

        public void DropFromCache(long position, long length)
        {
            disk.Check();
            disk.Hints.Add($"{name} drop {position}+{length}");
            file.DropFromCache(position, length);
        }

        public void Dispose()
        {
            file.Dispose();
            Interlocked.Decrement(ref disk._nowOpen);
        }
    }
}
