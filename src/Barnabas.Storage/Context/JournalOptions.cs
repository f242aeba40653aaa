namespace Barnabas.Storage.Context;

/// <summary>When a log directory uses a journal, and how large that is. Only tests and simulations change these values.</summary>
internal sealed record JournalOptions
{
    public static JournalOptions Default { get; } = new();

    /// <summary>For a disk whose syncs cost nothing.</summary>
    public static JournalOptions Off { get; } = new() { MinLogs = int.MaxValue };

    /// <summary>The size of each of the two files. Each time that one is full, all logs with entries in it are synced.</summary>
    public int FileBytes { get; init; } = 32 << 20;

    /// <summary>A round begins at a multiple of this size, so that no write touches a block of an earlier round. Part of the format.</summary>
    public int BlockBytes { get; init; } = 4096;

    /// <summary>A log with more new bytes syncs its own segment, because writing them twice would cost more.</summary>
    public int MaxEntryBytes { get; init; } = 32 << 10;

    /// <summary>The journal is used while so many logs have small flushes within a second.</summary>
    public int MinLogs { get; init; } = 8;

    /// <summary>The journal is used while there are so many small flushes within a second.</summary>
    public int MinFlushes { get; init; } = 100;

    /// <summary>Whether ids come from the seeded source, so that a run can be repeated. Otherwise no producer can guess them.</summary>
    public bool HasSeededIds { get; init; }
}
