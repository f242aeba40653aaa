using Barnabas.Storage.Disk;

namespace Barnabas.Storage.Tests.CrashStates;

/// <summary>A whole disk at one moment, with its page cache. Inode 0 is the root. Immutable.</summary>
internal sealed class DiskState(Inode[] inodes)
{
    public static DiskState Empty { get; } = new([FolderInode.Empty]);

    public Inode[] Inodes => inodes;

    /// <summary>Equal for two disks whose crash states are equal.</summary>
    public ulong Hash() => HashOf(0);

    /// <summary>One crash state, in which all files fare alike.</summary>
    public DiskState AfterPowerCut(bool keepsNames, Func<FileInode, FileInode> survivor) => new(Array.ConvertAll<Inode, Inode>(inodes, inode => inode switch
    {
        FolderInode folder => keepsNames ? folder.Synced() : new FolderInode([folder.Versions[0]]),
        _ => survivor((FileInode)inode),
    }));

    /// <summary>All files by their paths.</summary>
    public Dictionary<string, FileInode> Files() =>
        Below(0, "").Where(static found => found.Inode is FileInode).ToDictionary(static found => found.Path, static found => (FileInode)found.Inode);

    /// <summary>Writes all files below a directory of another disk.</summary>
    public void CopyTo(IDisk disk, string directory)
    {
        foreach ((string path, Inode inode) in Below(0, directory))
        {
            if (inode is FileInode file)
            {
                using IDiskFile copy = disk.Open(path, create: true);
                copy.Write(file.Bytes, 0);
            }
            else
            {
                disk.CreateDirectory(path);
            }
        }
    }

    public override string ToString() => string.Join(", ", Below(0, "").Select(static found => Describe(found.Path, found.Inode)));

    private static string Describe(string path, Inode inode)
    {
        if (inode is not FileInode file)
        {
            return path + "/";
        }

        string name = Path.GetFileName(path).Replace("000000000000000000", "", StringComparison.Ordinal);
        return name.EndsWith("-checkpoint", StringComparison.Ordinal)
            ? $"{name} \"{System.Text.Encoding.ASCII.GetString(file.Bytes).Replace('\n', '|').Replace('\0', '?')}\""
            : $"{name} {file.Bytes.Length}{(file.EndsInZeros ? " (ends in zeros)" : "")}";
    }

    private IEnumerable<(string Path, Inode Inode)> Below(int folder, string directory)
    {
        foreach (FolderInode.Entry entry in ((FolderInode)inodes[folder]).Entries.OrderBy(entry => inodes[entry.Number] is FolderInode))
        {
            string path = Path.Combine(directory, entry.Name);
            yield return (path, inodes[entry.Number]);
            foreach ((string, Inode) found in inodes[entry.Number] is FolderInode ? Below(entry.Number, path) : [])
            {
                yield return found;
            }
        }
    }

    private ulong HashOf(int number)
    {
        ulong hash = 1;
        if (inodes[number] is FileInode file)
        {
            foreach (FileInode survivor in file.Survivors)
            {
                hash = Inode.Mix(hash, survivor.Hash);
            }

            return hash;
        }

        foreach (FolderInode.Entry[] version in ((FolderInode)inodes[number]).Versions)
        {
            hash = Inode.Mix(hash, 2);
            foreach (FolderInode.Entry entry in version)
            {
                hash = Inode.Mix(Inode.Mix(hash, entry.Hash), HashOf(entry.Number));
            }
        }

        return hash;
    }
}
