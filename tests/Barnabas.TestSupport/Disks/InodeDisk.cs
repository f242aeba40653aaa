using Barnabas.Storage.Disk;
using Microsoft.Win32.SafeHandles;

namespace Barnabas.Tests;

/// <summary>A file system in memory that knows which names are durable. A subclass models the files, and decides which steps fail.</summary>
internal abstract class InodeDisk(List<Inode> inodes) : IDisk
{
    protected const int IoError = 5;
    protected const int NoSpace = 28;
    private const long NominalBytes = 1L << 40;

    /// <summary>Inode 0 is the root.</summary>
    protected List<Inode> Inodes => inodes;

    public IDiskFile Open(string path, bool create)
    {
        if (create && !FileExists(path))
        {
            Create(path, NewFile());
        }

        return new OpenFile(this, FileAt(path), path);
    }

    public bool FileExists(string path) => Find(path) is >= 0 and int number && inodes[number] is not FolderInode;

    public long FileLength(string path) => BytesOf(FileAt(path)).Length;

    public abstract long LastModified(string path);

    public abstract void SetLastModified(string path, long milliseconds);

    public void DeleteFile(string path)
    {
        ParentOf(path);
        if (FileExists(path))
        {
            Remove(path);
        }
    }

    public void MoveFile(string from, string to) => Rename(from, to, FileAt(from));

    public bool DirectoryExists(string path) => Find(path) is >= 0 and int number && inodes[number] is FolderInode;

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

    public string[] Files(string directory) => NamesOf(directory, areFolders: false);

    public string[] Directories(string directory) => NamesOf(directory, areFolders: true);

    public abstract IDisposable? TryLock(string path);

    public (long Total, long Usable) Space(string path) => (NominalBytes, NominalBytes);

    public void SyncDirectory(string path)
    {
        int folder = FolderAt(path);
        Take(new Step(StepKind.SyncDirectory, path, NeedsSpace: false), () => inodes[folder] = FolderOf(folder).Synced());
    }

    protected abstract Inode NewFile();

    protected abstract byte[] BytesOf(int file);

    protected abstract void Write(int file, string path, ReadOnlySpan<byte> bytes, int position);

    protected abstract void SetLength(int file, string path, int length);

    protected abstract void Sync(int file, string path);

    /// <summary>Makes the change, or throws.</summary>
    protected abstract void Take(Step step, Action change);

    /// <summary>Takes a step that consists of several changes, with no failure between them.</summary>
    protected virtual void TakeAll(Step step, Action[] changes) => Take(step, () => Array.ForEach(changes, static change => change()));

    protected int FileAt(string path) =>
        Find(path) is >= 0 and int number && inodes[number] is not FolderInode ? number : throw new FileNotFoundException($"There is no file {path}.", path);

    private string[] NamesOf(string directory, bool areFolders) =>
        [.. from entry in FolderOf(FolderAt(directory)).Entries where (inodes[entry.Number] is FolderInode) == areFolders select entry.Name];

    private void Create(string path, Inode inode)
    {
        int parent = ParentOf(path);
        Take(new Step(StepKind.Create, path, NeedsSpace: true), () =>
        {
            inodes.Add(inode);
            ChangeNames(parent, null, new FolderInode.Entry(Path.GetFileName(path), inodes.Count - 1));
        });
    }

    private void Remove(string path)
    {
        int parent = ParentOf(path);
        Take(new Step(StepKind.Delete, path, NeedsSpace: false), () => ChangeNames(parent, path, null));
    }

    /// <summary>Within one directory it happens wholly or not at all. Between two, a power cut may leave both names, but never neither.</summary>
    private void Rename(string from, string to, int number)
    {
        int source = ParentOf(from);
        int target = ParentOf(to);
        var entry = new FolderInode.Entry(Path.GetFileName(to), number);
        Action[] changes = source == target
            ? [() => ChangeNames(source, from, entry)]
            : [() => ChangeNames(target, null, entry), () => inodes[target] = FolderOf(target).Synced(), () => ChangeNames(source, from, null)];
        TakeAll(new Step(StepKind.Rename, to, NeedsSpace: false), changes);
    }

    private void ChangeNames(int folder, string? removed, FolderInode.Entry? added) =>
        inodes[folder] = FolderOf(folder).Changed(Path.GetFileName(removed), added);

    private FolderInode FolderOf(int number) => (FolderInode)inodes[number];

    private int ParentOf(string path) => FolderAt(Path.GetDirectoryName(path)!);

    private int FolderAt(string path) =>
        Find(path) is >= 0 and int number && inodes[number] is FolderInode ? number : throw new DirectoryNotFoundException($"There is no directory {path}.");

    private int Find(string path)
    {
        int number = 0;
        ReadOnlySpan<char> below = path.AsSpan(Path.GetPathRoot(path.AsSpan()).Length);
        foreach (Range name in below.SplitAny('/', '\\'))
        {
            if (number >= 0 && !below[name].IsEmpty)
            {
                number = inodes[number] is FolderInode folder ? folder.Find(below[name]) : -1;
            }
        }

        return number;
    }

    internal readonly record struct Step(StepKind Kind, string Path, bool NeedsSpace)
    {
        public override string ToString() => $"{Kind} {System.IO.Path.GetFileName(Path)}";
    }

    private sealed class OpenFile(InodeDisk disk, int number, string path) : IDiskFile
    {
        public SafeFileHandle? Handle => null;

        public long Length => disk.BytesOf(number).Length;

        public int Read(Span<byte> destination, long position)
        {
            ReadOnlySpan<byte> rest = disk.BytesOf(number).AsSpan((int)Math.Min(position, Length));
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
