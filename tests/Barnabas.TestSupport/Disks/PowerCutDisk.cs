namespace Barnabas.Tests;

/// <summary>
/// A file system in memory on a machine that may lose its power: <see cref="AfterPowerCut"/> is what the next start finds. What was synced is there. Of what
/// was not, any part may be: of a file any of its pages, and any length that it had; of the names in a directory those that changed first, as file systems with
/// a journal do it, each directory for itself. For one thread.
/// </summary>
internal sealed class PowerCutDisk(TimeProvider time) : InodeDisk([FolderInode.Empty])
{
    /// <summary>Changes and syncs until the power is off. The last one still happens, but nobody hears of it.</summary>
    public int ChangesLeft { get; set; } = int.MaxValue;

    public bool IsOff => ChangesLeft <= 0;

    /// <summary>While it is set, no file can be created.</summary>
    public bool IsFull { get; set; }

    /// <summary>The files that it only claims to have synced, as some disks do.</summary>
    public Func<string, bool> Forgets { get; set; } = static _ => false;

    /// <summary>The disk when the power is back; this one is of no more use.</summary>
    public PowerCutDisk AfterPowerCut(Random random)
    {
        var after = new PowerCutDisk(time) { Forgets = Forgets };
        after.Inodes[0] = SurvivorOf(0, random, after.Inodes);
        return after;
    }

    public override long LastModified(string path) => FileOf(FileAt(path)).LastModified;

    public override void SetLastModified(string path, long milliseconds) => FileOf(FileAt(path)).LastModified = milliseconds;

    public override IDisposable? TryLock(string path) => Open(path, create: true);

    protected override Inode NewFile() => IsFull ? throw new IOException("No space left on device", NoSpace) : new PowerCutFile(time);

    protected override byte[] BytesOf(int file) => FileOf(file).Bytes;

    protected override void Write(int file, string path, ReadOnlySpan<byte> bytes, int position)
    {
        byte[] copy = bytes.ToArray();
        Change(() => FileOf(file).Write(copy, position));
    }

    protected override void SetLength(int file, string path, int length) => Change(() => FileOf(file).SetLength(length));

    protected override void Sync(int file, string path) => Change(Forgets(path) ? static () => { } : FileOf(file).Sync);

    protected override void Take(Step step, Action change) => Change(change);

    /// <summary>The power may fail between the changes.</summary>
    protected override void TakeAll(Step step, Action[] changes) => Array.ForEach(changes, Change);

    private void Change(Action change)
    {
        // A server may write other files in the background.
        lock (Inodes)
        {
            if (!IsOff)
            {
                change();
                ChangesLeft--;
            }
        }

        if (IsOff)
        {
            throw new IOException("The power is off", IoError);
        }
    }

    private PowerCutFile FileOf(int number) => (PowerCutFile)Inodes[number];

    /// <summary>Adds what is left below a directory to <paramref name="survivors"/>.</summary>
    private Inode SurvivorOf(int number, Random random, List<Inode> survivors)
    {
        if (Inodes[number] is not FolderInode folder)
        {
            return FileOf(number).AfterPowerCut(random);
        }

        List<FolderInode.Entry> entries = [];
        foreach (FolderInode.Entry entry in folder.Versions[random.Next(folder.Versions.Length)])
        {
            survivors.Add(SurvivorOf(entry.Number, random, survivors));
            entries.Add(new FolderInode.Entry(entry.Name, survivors.Count - 1));
        }

        return new FolderInode([[.. entries]]);
    }
}
