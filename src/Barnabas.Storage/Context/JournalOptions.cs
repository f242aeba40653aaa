namespace Barnabas.Storage.Context;

/// <summary>The sizes and limits of a log directory's journal. Only tests and simulations change these values.</summary>
internal sealed record JournalOptions
{
    public static JournalOptions Default { get; } = new();

    /// <summary>For a disk whose syncs cost nothing.</summary>
    public static JournalOptions Off { get; } = new() { IsOn = false };

    public bool IsOn { get; private init; } = true;

    /// <summary>The size with which each of the two files begins.</summary>
    public int MinFileBytes { get; init; } = 4 << 20;

    /// <summary>The size to which the files grow. Each time that one is full, all logs with entries in it are synced.</summary>
    public int MaxFileBytes { get; init; } = 128 << 20;

    /// <summary>A round begins at a multiple of this size, so that no write touches a block of an earlier round. Part of the format.</summary>
    public int BlockBytes { get; init; } = 4096;

    /// <summary>A log with more new bytes syncs its own segment, because writing them twice would cost more.</summary>
    public int MaxEntryBytes { get; init; } = 128 << 10;

    /// <summary>So many rounds may always run at once. More do only if the disk is slow, and serves them side by side.</summary>
    public int MinOverlap { get; init; } = 1;

    /// <summary>Whether ids come from the seeded source, so that a run can be repeated. Otherwise no producer can guess them.</summary>
    public bool HasSeededIds { get; init; }
}
