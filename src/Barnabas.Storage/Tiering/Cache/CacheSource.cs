namespace Barnabas.Storage.Tiering.Cache;

/// <summary>Something that the cache can hold: a range of an object, or a small object in its parsed form.</summary>
/// <param name="Key">Objects never change, so the same key always stands for the same content.</param>
/// <param name="WorkBytes">The memory that the download needs beside that for the range.</param>
/// <param name="Load">Downloads the content, and fills in the range. Its failures reach the readers.</param>
internal sealed record CacheSource(CacheKey Key, long WorkBytes, Func<Memory<byte>, CancellationToken, Task<CacheLoad>> Load)
{
    public int Length => Key.Length;
}

/// <summary>A range of an object. An empty one stands for the parsed object.</summary>
internal readonly record struct CacheKey(string Object, long Position, int Length);

/// <summary>The outcome of a download. A parsed object comes with an estimate of its size in memory.</summary>
internal readonly record struct CacheLoad(int DownloadedBytes, object? Parsed = null, long ParsedBytes = 0);
