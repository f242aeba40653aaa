using Barnabas.Storage.Disk;

namespace Barnabas.Storage.Tiering.Cache;

/// <summary>The place and the limits of a node's cache of remote objects. Immutable.</summary>
internal sealed record RemoteCacheOptions
{
    public const long DefaultMaxBytes = 1L << 30;

    /// <summary>
    /// The files lie in one of these directories, and in the next one after a failure. With none, there are no files.
    /// </summary>
    public IReadOnlyList<string> LogDirectories { get; init; } = [];

    /// <summary>
    /// The disk without the node's watch and reserve, so that the cache cannot make a log directory count as failed.
    /// </summary>
    public IDisk Disk { get; init; } = FileDisk.Instance;

    /// <summary>The limit for all files. The cache takes less if the disk is filling up.</summary>
    public long MaxBytes { get; init; } = DefaultMaxBytes;

    /// <summary>Every file stays open.</summary>
    public int MaxFiles { get; init; } = Math.Min(OpenFileLimit.Share / 8, 65_536);

    /// <summary>Anything smaller stays in memory, where it costs less than a file would.</summary>
    public int MinFileBytes { get; init; } = 64 << 10;

    /// <summary>The size of the ranges that are downloaded.</summary>
    public int ChunkBytes { get; init; } = 4 << 20;

    public int ReadAheadBytes { get; init; } = 16 << 20;

    /// <summary>After this many bytes in a row, a reader's chunks get files only if they need them.</summary>
    public long StreamingAfterBytes { get; init; } = 64 << 20;

    public int MaxDownloads { get; init; } = 8;

    /// <summary>A consumer that starts at the beginning of a topic needs a download for each partition at once.</summary>
    public int MaxWaitingDownloads { get; init; } = 2048;

    /// <summary>
    /// The limit for downloads, and for everything that is cached in memory. A small memory budget lowers it.
    /// </summary>
    public long MaxMemoryBytes { get; init; } = 64 << 20;

    /// <summary>Receives the size of each download, on any thread.</summary>
    public Action<int>? OnDownloaded { get; init; }
}
