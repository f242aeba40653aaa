namespace Barnabas.Tests;

/// <summary>A directory. Changes of its names become durable in order. Immutable.</summary>
/// <param name="versions">Its names at the last sync and after each change since, sorted.</param>
internal sealed class FolderInode(FolderInode.Entry[][] versions) : Inode
{
    public static FolderInode Empty { get; } = new([[]]);

    public Entry[][] Versions => versions;

    public Entry[] Entries => versions[^1];

    /// <summary>Returns the number of the inode with this name, or -1.</summary>
    public int Find(ReadOnlySpan<char> name)
    {
        foreach (Entry entry in Entries)
        {
            if (name.SequenceEqual(entry.Name))
            {
                return entry.Number;
            }
        }

        return -1;
    }

    /// <summary>Removes a name, adds one, or does both atomically.</summary>
    public FolderInode Changed(string? removed, Entry? added)
    {
        var entries = new List<Entry>(Entries);
        entries.RemoveAll(entry => entry.Name == removed || entry.Name == added?.Name);
        if (added is not null)
        {
            int later = entries.FindIndex(entry => string.CompareOrdinal(entry.Name, added.Name) > 0);
            entries.Insert(later < 0 ? entries.Count : later, added);
        }

        return new FolderInode([.. versions, [.. entries]]);
    }

    public FolderInode Synced() => new([Entries]);

    internal sealed class Entry(string name, int number)
    {
        public string Name => name;

        public int Number => number;

        public ulong Hash { get; } = HashOf(name);

        /// <summary>Whether it is the records of a segment or a journal, as opposed to a file that can be derived from them.</summary>
        public bool HasRecords { get; } =
            name.Contains(".log", StringComparison.Ordinal) || name.StartsWith("journal-", StringComparison.Ordinal);

        /// <summary>Whether it only waits for its deletion.</summary>
        public bool IsDeleted { get; } = name.EndsWith(".deleted", StringComparison.Ordinal) || name.EndsWith("-delete", StringComparison.Ordinal);
    }
}
