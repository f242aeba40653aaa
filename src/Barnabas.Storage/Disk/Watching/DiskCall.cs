namespace Barnabas.Storage.Disk.Watching;

/// <summary>A kind of call to a disk, and what it means for others if such a call does not return.</summary>
/// <param name="Description">Reads well before a path.</param>
/// <param name="StopsWrites">Whether other writes would probably hang too.</param>
/// <param name="StopsReads">Whether other reads that miss the page cache would probably hang too.</param>
internal sealed record DiskCall(string Description, bool StopsWrites = false, bool StopsReads = false)
{
    public static DiskCall Write { get; } = new("a write to", StopsWrites: true);

    public static DiskCall Create { get; } = new("the creation of", StopsWrites: true);

    public static DiskCall Probe { get; } = new("a test change in", StopsWrites: true);

    public static DiskCall Read { get; } = new("a read of", StopsReads: true);

    public static DiskCall Open { get; } = new("the opening of", StopsWrites: true, StopsReads: true);

    // The calls below can take seconds on a disk that serves everything else.
    public static DiskCall Sync { get; } = new("a flush of");

    public static DiskCall Change { get; } = new("a change of");

    public static DiskCall Delete { get; } = new("the deletion of");

    public static DiskCall LookUp { get; } = new("a lookup of");
}
