namespace Barnabas.Storage.Tests.CrashStates;

/// <summary>
/// Walks through the states in which a power cut can leave a disk, as an odometer does. Its wheels are the number of changes that survive in each directory,
/// the content of each segment, and one wheel for all other files: they survive whole, as they were synced, or with zeros for their new bytes.
/// </summary>
internal sealed class CrashOdometer(DiskState disk)
{
    private const int FatesOfOtherFiles = 3;

    private readonly List<(int Position, int Size)> _wheels = [];
    private int _turned;
    private int _fateOfOtherFiles;
    private bool _hasBegun;

    /// <summary>Identifies the current crash state.</summary>
    public ulong Hash { get; private set; }

    public bool MoveNext()
    {
        while (_wheels is [.., var last] && last.Position + 1 == last.Size)
        {
            _wheels.RemoveAt(_wheels.Count - 1);
        }

        if (_wheels.Count > 0)
        {
            _wheels[^1] = (_wheels[^1].Position + 1, _wheels[^1].Size);
        }
        else if (_hasBegun)
        {
            return false;
        }

        _hasBegun = true;
        Hash = Walk(survivors: null);
        return true;
    }

    /// <summary>Builds the current crash state, which costs more than its hash.</summary>
    public DiskState Build()
    {
        List<Inode> survivors = [];
        Walk(survivors);
        return new DiskState([.. survivors]);
    }

    private ulong Walk(List<Inode>? survivors)
    {
        _turned = 0;
        _fateOfOtherFiles = -1;
        return Walk((FolderInode)disk.Inodes[0], isDeleted: false, survivors);
    }

    private ulong Walk(FolderInode folder, bool isDeleted, List<Inode>? survivors)
    {
        FolderInode.Entry[] entries = folder.Versions[Choose(folder.Versions.Length)];
        FolderInode.Entry[] renumbered = survivors is null ? [] : new FolderInode.Entry[entries.Length];
        survivors?.Add(new FolderInode([renumbered]));
        ulong hash = 1;
        for (int i = 0; i < entries.Length; i++)
        {
            FolderInode.Entry entry = entries[i];
            if (survivors is not null)
            {
                renumbered[i] = new FolderInode.Entry(entry.Name, survivors.Count);
            }

            hash = Inode.Mix(hash, entry.Hash);
            if (disk.Inodes[entry.Number] is FileInode file)
            {
                FileInode survivor = SurvivorOf(file, entry.HasRecords && !entry.IsDeleted && !isDeleted);
                survivors?.Add(survivor);
                hash = Inode.Mix(hash, survivor.Hash);
            }
            else
            {
                hash = Inode.Mix(hash, Walk((FolderInode)disk.Inodes[entry.Number], entry.IsDeleted, survivors));
            }
        }

        return hash;
    }

    private FileInode SurvivorOf(FileInode file, bool isSegment)
    {
        if (isSegment || file.IsSynced)
        {
            return file.Survivors[Choose(file.Survivors.Length)];
        }

        if (_fateOfOtherFiles < 0)
        {
            _fateOfOtherFiles = Choose(FatesOfOtherFiles);
        }

        return file.Extremes[_fateOfOtherFiles];
    }

    private int Choose(int size)
    {
        if (size == 1)
        {
            return 0;
        }

        if (_turned == _wheels.Count)
        {
            _wheels.Add((0, size));
        }

        return _wheels[_turned++].Position;
    }
}
