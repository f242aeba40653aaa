using Barnabas.Storage.Disk;

namespace Barnabas.Testing.Disks;

/// <summary>A file system in memory. Its files, flushed or not, exist as long as the object does. Thread-safe.</summary>
/// <param name="time">The clock for the files' timestamps.</param>
internal sealed class MemoryDisk(TimeProvider time) : IDisk
{
    private const long NominalBytes = 1L << 40;

    private readonly Dictionary<string, Folder> _folders = new(StringComparer.Ordinal);
    private readonly HashSet<string> _locked = new(StringComparer.Ordinal);
    private readonly Lock _gate = new();

    /// <summary>The total size of all files.</summary>
    public long BytesUsed
    {
        get
        {
            lock (_gate)
            {
                return _folders.Values.SelectMany(static folder => folder.Files.Values).Sum(static file => file.Length);
            }
        }
    }

    public IDiskFile Open(string path, bool create)
    {
        lock (_gate)
        {
            Folder folder = FolderOf(path);
            string name = Path.GetFileName(path);
            if (!folder.Files.TryGetValue(name, out MemoryFile? file))
            {
                file = create ? new(time) : throw new FileNotFoundException($"There is no file {path}.", path);
                folder.Files.Add(name, file);
            }

            return file;
        }
    }

    public bool FileExists(string path)
    {
        lock (_gate)
        {
            return TryFind(path) is not null;
        }
    }

    public long FileLength(string path) => Find(path).Length;

    public long LastModified(string path) => Find(path).LastModified;

    public void SetLastModified(string path, long milliseconds) => Find(path).LastModified = milliseconds;

    public void DeleteFile(string path)
    {
        lock (_gate)
        {
            FolderOf(path).Files.Remove(Path.GetFileName(path));
        }
    }

    public void MoveFile(string from, string to)
    {
        lock (_gate)
        {
            MemoryFile file = Find(from);
            FolderOf(to).Files[Path.GetFileName(to)] = file;
            if (Normalized(from) != Normalized(to))
            {
                FolderOf(from).Files.Remove(Path.GetFileName(from));
            }
        }
    }

    public bool DirectoryExists(string path)
    {
        lock (_gate)
        {
            return _folders.ContainsKey(Normalized(path));
        }
    }

    public void CreateDirectory(string path)
    {
        lock (_gate)
        {
            for (string? folder = Normalized(path); folder is not null && _folders.TryAdd(folder, new()); folder = Path.GetDirectoryName(folder))
            {
            }
        }
    }

    public void MoveDirectory(string from, string to)
    {
        (from, to) = (Normalized(from), Normalized(to));
        lock (_gate)
        {
            if (!_folders.ContainsKey(from))
            {
                throw new DirectoryNotFoundException($"There is no directory {from}.");
            }

            if (_folders.ContainsKey(to))
            {
                throw new IOException($"There is a directory {to} already.");
            }

            foreach (string path in Below(from))
            {
                _folders.Remove(path, out Folder? folder);
                _folders.Add(to + path[from.Length..], folder!);
            }
        }
    }

    public void DeleteDirectory(string path)
    {
        path = Normalized(path);
        lock (_gate)
        {
            if (!_folders.ContainsKey(path))
            {
                throw new DirectoryNotFoundException($"There is no directory {path}.");
            }

            foreach (string folder in Below(path))
            {
                _folders.Remove(folder);
            }
        }
    }

    public string[] Files(string directory)
    {
        lock (_gate)
        {
            return [.. FolderAt(Normalized(directory)).Files.Keys];
        }
    }

    public string[] Directories(string directory)
    {
        directory = Normalized(directory);
        lock (_gate)
        {
            _ = FolderAt(directory);
            return [.. _folders.Keys.Where(path => Path.GetDirectoryName(path) == directory).Select(static path => Path.GetFileName(path)!).Order(StringComparer.Ordinal)];
        }
    }

    public IDisposable? TryLock(string path)
    {
        path = Normalized(path);
        lock (_gate)
        {
            Open(path, create: true).Dispose();
            return _locked.Add(path) ? new HeldLock(this, path) : null;
        }
    }

    public (long Total, long Usable) Space(string path) => (NominalBytes, Math.Max(NominalBytes - BytesUsed, 0));

    public void SyncDirectory(string path)
    {
        lock (_gate)
        {
            _ = FolderAt(Normalized(path));
        }
    }

    /// <summary>Windows spells one path with either slash, and with or without its drive.</summary>
    private static string Normalized(string path) =>
        Path.TrimEndingDirectorySeparator(OperatingSystem.IsWindows() && path.Length > 0 ? Path.GetFullPath(path) : path);

    private static string ParentOf(string path) =>
        Normalized(Path.GetDirectoryName(path) ?? throw new IOException($"{path} is not a file path."));

    private string[] Below(string path) =>
        [.. _folders.Keys.Where(folder => folder == path || (folder.StartsWith(path, StringComparison.Ordinal) && folder[path.Length] == Path.DirectorySeparatorChar))];

    private Folder FolderOf(string path) => FolderAt(ParentOf(path));

    private Folder FolderAt(string path) => _folders.TryGetValue(path, out Folder? folder) ? folder : throw new DirectoryNotFoundException($"There is no directory {path}.");

    private MemoryFile? TryFind(string path) => _folders.GetValueOrDefault(ParentOf(path))?.Files.GetValueOrDefault(Path.GetFileName(path));

    private MemoryFile Find(string path)
    {
        lock (_gate)
        {
            return TryFind(path) ?? throw new FileNotFoundException($"There is no file {path}.", path);
        }
    }

    private sealed class Folder
    {
        public SortedDictionary<string, MemoryFile> Files { get; } = new(StringComparer.Ordinal);
    }

    private sealed class HeldLock(MemoryDisk disk, string path) : IDisposable
    {
        public void Dispose()
        {
            lock (disk._gate)
            {
                disk._locked.Remove(path);
            }
        }
    }
}
