namespace Barnabas.Storage.Tiering.Cache;

/// <summary>The figures of a cache, for metrics. The first four only grow.</summary>
/// <param name="Hits">Reads and searches that found everything in the cache.</param>
/// <param name="Misses">Those that had to wait for the store.</param>
/// <param name="DownloadedBytes">The bytes of records and indexes, as they are stored.</param>
/// <param name="FailedDownloads">Each counts once, however many readers waited for it.</param>
/// <param name="DiskBytes">The size of the files.</param>
/// <param name="MemoryBytes">What downloads and cached objects hold of the memory budget.</param>
/// <param name="Downloads">Those that are running or waiting.</param>
internal readonly record struct RemoteCacheCounters(
    long Hits, long Misses, long DownloadedBytes, long FailedDownloads, long DiskBytes, long MemoryBytes, int Downloads);
