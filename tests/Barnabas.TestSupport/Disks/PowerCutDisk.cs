using Barnabas.Storage.Disk;

namespace Barnabas.Tests;

/// <summary>
/// A file system in memory on a machine that may lose its power: <see cref="AfterPowerCut"/> is what the next start finds. What was synced is there. Of what
/// was not, any part may be: of a file any of its pages, and any length that it had; of the names in a directory those that changed first, as file systems with
/// a journal do it, each directory for itself. For one thread.
/// </summary>
internal sealed class PowerCutDisk : IDisk
{
    private const int IoError = 5;
    private const int NoSpace = 28;
    private const long NominalBytes = 1L << 40;

    private readonly TimeProvider _time;
    private readonly Folder _root;

    public PowerCutDisk(TimeProvider time)
        : this(time, new Folder())
    {
    }

    private PowerCutDisk(TimeProvider time, Folder root)
    {
        _time = time;
        _root = root;
    }

    /// <summary>Changes and syncs until the power is off. The last one still happens, but nobody hears of it.</summary>
    public int ChangesLeft { get; set; } = int.MaxValue;

    public bool IsOff => ChangesLeft <= 0;

    /// <summary>While it is set, no file can be created.</summary>
    public bool IsFull { get; set; }

    /// <summary>The files that it only claims to have synced, as some disks do.</summary>
    public Func<string, bool> Forgets { get; set; } = static _ => false;

    /// <summary>The disk when the power is back; this one is of no more use.</summary>
    public PowerCutDisk AfterPowerCut(Random random) => new(_time, _root.AfterPowerCut(random)) { Forgets = Forgets };

    public IDiskFile Open(string path, bool create)
    {
        if (Find(path) is not PowerCutFile file)
        {
            if (create && IsFull)
            {
                throw new IOException("No space left on device", NoSpace);
            }

            file = create ? new PowerCutFile(_time) : throw new FileNotFoundException($"There is no file {path}.", path);
            ChangeNames(path, (names, name) => names[name] = file);
        }

        return new OpenFile(this, file, Forgets(path));
    }

    public bool FileExists(string path) => Find(path) is PowerCutFile;

    public long FileLength(string path) => FileAt(path).Length;

    public long LastModified(string path) => FileAt(path).LastModified;

    public void SetLastModified(string path, long milliseconds) => FileAt(path).LastModified = milliseconds;

    public void DeleteFile(string path)
    {
        if (FolderAt(Path.GetDirectoryName(path)!).Names.GetValueOrDefault(Path.GetFileName(path)) is PowerCutFile)
        {
            ChangeNames(path, static (names, name) => names.Remove(name));
        }
    }

    public void MoveFile(string from, string to) => Rename(from, to, FileAt(from));

    public bool DirectoryExists(string path) => Find(path) is Folder;

    public void CreateDirectory(string path)
    {
        if (!DirectoryExists(path))
        {
            CreateDirectory(Path.GetDirectoryName(path)!);
            var folder = new Folder();
            ChangeNames(path, (names, name) => names[name] = folder);
        }
    }

    public void MoveDirectory(string from, string to) => Rename(from, to, Find(to) is null ? FolderAt(from) : throw new IOException($"{to} exists."));

    public void DeleteDirectory(string path)
    {
        FolderAt(path);
        ChangeNames(path, static (names, name) => names.Remove(name));
    }

    public string[] Files(string directory) => [.. FolderAt(directory).Names.Where(static entry => entry.Value is PowerCutFile).Select(static entry => entry.Key)];

    public string[] Directories(string directory) => [.. FolderAt(directory).Names.Where(static entry => entry.Value is Folder).Select(static entry => entry.Key)];

    public IDisposable? TryLock(string path) => Open(path, create: true);

    public (long Total, long Usable) Space(string path) => (NominalBytes, NominalBytes);

    public void SyncDirectory(string path) => Change(FolderAt(path).Sync);

    private void Change(Action change)
    {
        if (!IsOff)
        {
            change();
            ChangesLeft--;
        }

        if (IsOff)
        {
            throw new IOException("The power is off", IoError);
        }
    }

    private void ChangeNames(string path, Action<SortedDictionary<string, object>, string> change)
    {
        string name = Path.GetFileName(path);
        Folder folder = FolderAt(Path.GetDirectoryName(path)!);
        Change(() => folder.Change(names => change(names, name)));
    }

    /// <summary>Within one directory it happens wholly or not at all. Between two, a loss of power may leave both names, but never neither.</summary>
    private void Rename(string from, string to, object entry)
    {
        if (Path.GetDirectoryName(from) != Path.GetDirectoryName(to))
        {
            ChangeNames(to, (names, name) => names[name] = entry);
            SyncDirectory(Path.GetDirectoryName(to)!);
            ChangeNames(from, static (names, name) => names.Remove(name));
            return;
        }

        ChangeNames(from, (names, name) =>
        {
            names.Remove(name);
            names[Path.GetFileName(to)] = entry;
        });
    }

    private PowerCutFile FileAt(string path) => Find(path) as PowerCutFile ?? throw new FileNotFoundException($"There is no file {path}.", path);

    private Folder FolderAt(string path) => Find(path) as Folder ?? throw new DirectoryNotFoundException($"There is no directory {path}.");

    private object? Find(string path)
    {
        object? found = _root;
        string below = path[Path.GetPathRoot(path.AsSpan()).Length..];
        foreach (string name in below.Split([Path.DirectorySeparatorChar, Path.AltDirectorySeparatorChar], StringSplitOptions.RemoveEmptyEntries))
        {
            found = (found as Folder)?.Names.GetValueOrDefault(name);
        }

        return found;
    }

    private sealed class Folder
    {
        private readonly List<Action<SortedDictionary<string, object>>> _unsynced = [];
        private SortedDictionary<string, object> _synced = new(StringComparer.Ordinal);

        /// <summary>Files and folders.</summary>
        public SortedDictionary<string, object> Names { get; } = new(StringComparer.Ordinal);

        public void Change(Action<SortedDictionary<string, object>> change)
        {
            change(Names);
            _unsynced.Add(change);
        }

        public void Sync()
        {
            _unsynced.Clear();
            _synced = new(Names, StringComparer.Ordinal);
        }

        public Folder AfterPowerCut(Random random)
        {
            foreach (Action<SortedDictionary<string, object>> change in _unsynced.Take(random.Next(_unsynced.Count + 1)))
            {
                change(_synced);
            }

            var after = new Folder();
            foreach ((string name, object entry) in _synced)
            {
                after.Names[name] = entry is Folder folder ? folder.AfterPowerCut(random) : ((PowerCutFile)entry).AfterPowerCut(random);
            }

            after.Sync();
            return after;
        }
    }

    private sealed class OpenFile(PowerCutDisk disk, PowerCutFile file, bool isForgotten) : IDiskFile
    {
        public Microsoft.Win32.SafeHandles.SafeFileHandle? Handle => null;

        public long Length => file.Length;

        public int Read(Span<byte> destination, long position) => file.Read(destination, (int)position);

        public void Write(ReadOnlySpan<byte> bytes, long position)
        {
            byte[] copy = bytes.ToArray();
            disk.Change(() => file.Write(copy, (int)position));
        }

        public void SetLength(long length) => disk.Change(() => file.SetLength((int)length));

        public void Flush() => disk.Change(isForgotten ? static () => { } : file.Sync);

        public void Dispose()
        {
        }
    }
}
