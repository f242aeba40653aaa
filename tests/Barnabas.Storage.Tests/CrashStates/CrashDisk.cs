using Barnabas.Storage.Disk;
using Microsoft.Win32.SafeHandles;

namespace Barnabas.Storage.Tests.CrashStates;

/// <summary>
/// A file system in memory that shows its <see cref="DiskState"/> after each step, and can fail any step. It assumes no more of a disk than the storage's
/// design does. For one thread.
/// </summary>
internal sealed class CrashDisk(DiskState state) : IDisk
{
    private const int IoError = 5;
    private const int NoSpace = 28;
    private const long NominalBytes = 1L << 40;

    private readonly List<Inode> _inodes = [.. state.Inodes];
    private readonly Dictionary<int, long> _modified = [];
    private readonly HashSet<string> _locks = [];
    private Fault _fault;

    /// <summary>The steps since <see cref="Begin"/>, including those that failed.</summary>
    public List<Step> Steps { get; } = [];

    /// <summary>Called after each step that has changed something.</summary>
    public Action? OnStep { get; set; }

    /// <summary>Whether the process was killed, so that nothing reaches the disk any more.</summary>
    public bool IsCutOff { get; private set; }

    public DiskState State => new([.. _inodes]);

    /// <summary>Begins to count the steps of an operation.</summary>
    public void Begin(Fault fault)
    {
        Steps.Clear();
        _fault = fault;
    }

    public void CutOff() => IsCutOff = true;

    public IDiskFile Open(string path, bool create)
    {
        if (create && !FileExists(path))
        {
            Create(path, FileInode.Empty);
        }

        return new OpenFile(this, FileAt(path), path);
    }

    public bool FileExists(string path) => Find(path) is >= 0 and int number && _inodes[number] is FileInode;

    public long FileLength(string path) => FileOf(FileAt(path)).Bytes.Length;

    public long LastModified(string path) => _modified.GetValueOrDefault(FileAt(path), Support.Batch.Time);

    public void SetLastModified(string path, long milliseconds) => _modified[FileAt(path)] = milliseconds;

    public void DeleteFile(string path)
    {
        ParentOf(path);
        if (FileExists(path))
        {
            Remove(path);
        }
    }

    public void MoveFile(string from, string to) => Rename(from, to, FileAt(from));

    public bool DirectoryExists(string path) => Find(path) is >= 0 and int number && _inodes[number] is FolderInode;

    public void CreateDirectory(string path)
    {
        if (!DirectoryExists(path))
        {
            CreateDirectory(Path.GetDirectoryName(path)!);
            Create(path, FolderInode.Empty);
        }
    }

    public void MoveDirectory(string from, string to) => Rename(from, to, Find(to) < 0 ? FolderAt(from) : throw new IOException($"{to} exists."));

    public void DeleteDirectory(string path)
    {
        FolderAt(path);
        Remove(path);
    }

    public string[] Files(string directory) => NamesOf<FileInode>(directory);

    public string[] Directories(string directory) => NamesOf<FolderInode>(directory);

    public IDisposable? TryLock(string path) => _locks.Add(path) ? new HeldLock(_locks, path) : null;

    public (long Total, long Usable) Space(string path) => (NominalBytes, NominalBytes);

    public void SyncDirectory(string path)
    {
        int folder = FolderAt(path);
        if (FailureOf(new Step(StepKind.SyncDirectory, path, NeedsSpace: false)) is { } failure)
        {
            throw failure;
        }

        Replace(folder, FolderOf(folder).Synced());
    }

    private string[] NamesOf<T>(string directory) =>
        [.. FolderOf(FolderAt(directory)).Entries.Where(entry => _inodes[entry.Number] is T).Select(static entry => entry.Name)];

    private void Create(string path, Inode inode)
    {
        int parent = ParentOf(path);
        Take(new Step(StepKind.Create, path, NeedsSpace: true));
        _inodes.Add(inode);
        Replace(parent, FolderOf(parent).Changed(null, new FolderInode.Entry(Path.GetFileName(path), _inodes.Count - 1)));
    }

    private void Remove(string path)
    {
        int parent = ParentOf(path);
        Take(new Step(StepKind.Delete, path, NeedsSpace: false));
        Replace(parent, FolderOf(parent).Changed(Path.GetFileName(path), null));
    }

    /// <summary>Within one directory it happens wholly or not at all. Between two, a power cut may leave both names, but never neither.</summary>
    private void Rename(string from, string to, int number)
    {
        int source = ParentOf(from);
        int target = ParentOf(to);
        Take(new Step(StepKind.Rename, to, NeedsSpace: false));
        var entry = new FolderInode.Entry(Path.GetFileName(to), number);
        if (source != target)
        {
            _inodes[target] = FolderOf(target).Changed(null, entry).Synced();
        }

        Replace(source, FolderOf(source).Changed(Path.GetFileName(from), source == target ? entry : null));
    }

    private void Write(int file, string path, ReadOnlySpan<byte> bytes, int position)
    {
        IOException? failure = FailureOf(new Step(StepKind.Write, path, NeedsSpace: position + bytes.Length > FileOf(file).Bytes.Length));
        ReadOnlySpan<byte> written = failure is null ? bytes : bytes[..(bytes.Length / 2)];
        if (!IsCutOff && !written.IsEmpty)
        {
            Replace(file, FileOf(file).Written(written, position));
        }

        if (failure is not null)
        {
            throw failure;
        }
    }

    private void SetLength(int file, string path, int length)
    {
        Take(new Step(StepKind.SetLength, path, NeedsSpace: length > FileOf(file).Bytes.Length));
        Replace(file, FileOf(file).WithLength(length));
    }

    private void Sync(int file, string path)
    {
        IOException? failure = FailureOf(new Step(StepKind.SyncFile, path, NeedsSpace: false));
        if (!IsCutOff)
        {
            Replace(file, failure is null ? FileOf(file).Synced() : FileOf(file).AfterFailedSync());
        }

        if (failure is not null)
        {
            throw failure;
        }
    }

    private void Take(Step step)
    {
        if (FailureOf(step) is { } failure)
        {
            throw failure;
        }
    }

    private IOException? FailureOf(Step step)
    {
        Steps.Add(step);
        IsCutOff |= _fault.Kind == FaultKind.Kill && Steps.Count == _fault.Step;
        if (IsCutOff || (_fault.Kind == FaultKind.IoError && Steps.Count == _fault.Step))
        {
            return new IOException("Input/output error", IoError);
        }

        bool isFull = _fault.Kind == FaultKind.NoSpace && Steps.Count >= _fault.Step;
        return isFull && step.NeedsSpace ? new IOException("No space left on device", NoSpace) : null;
    }

    private void Replace(int number, Inode inode)
    {
        _inodes[number] = inode;
        OnStep?.Invoke();
    }

    private FileInode FileOf(int number) => (FileInode)_inodes[number];

    private FolderInode FolderOf(int number) => (FolderInode)_inodes[number];

    private int ParentOf(string path) => FolderAt(Path.GetDirectoryName(path)!);

    private int FileAt(string path) =>
        Find(path) is >= 0 and int number && _inodes[number] is FileInode ? number : throw new FileNotFoundException($"There is no file {path}.", path);

    private int FolderAt(string path) =>
        Find(path) is >= 0 and int number && _inodes[number] is FolderInode ? number : throw new DirectoryNotFoundException($"There is no directory {path}.");

    private int Find(string path)
    {
        int number = 0;
        ReadOnlySpan<char> below = path.AsSpan(Path.GetPathRoot(path.AsSpan()).Length);
        foreach (Range name in below.SplitAny('/', '\\'))
        {
            if (number >= 0 && !below[name].IsEmpty)
            {
                number = _inodes[number] is FolderInode folder ? folder.Find(below[name]) : -1;
            }
        }

        return number;
    }

    internal readonly record struct Step(StepKind Kind, string Path, bool NeedsSpace)
    {
        public override string ToString() => $"{Kind} {System.IO.Path.GetFileName(Path)}";
    }

    private sealed class HeldLock(HashSet<string> locks, string path) : IDisposable
    {
        public void Dispose() => locks.Remove(path);
    }

    private sealed class OpenFile(CrashDisk disk, int number, string path) : IDiskFile
    {
        public SafeFileHandle? Handle => null;

        public long Length => disk.FileOf(number).Bytes.Length;

        public int Read(Span<byte> destination, long position)
        {
            ReadOnlySpan<byte> rest = disk.FileOf(number).Bytes.AsSpan((int)Math.Min(position, Length));
            int count = Math.Min(rest.Length, destination.Length);
            rest[..count].CopyTo(destination);
            return count;
        }

        public void Write(ReadOnlySpan<byte> bytes, long position) => disk.Write(number, path, bytes, (int)position);

        public void SetLength(long length) => disk.SetLength(number, path, (int)length);

        public void Flush() => disk.Sync(number, path);

        public void Dispose()
        {
        }
    }
}
