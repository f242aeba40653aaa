namespace Barnabas.Storage.Tiering.Cache;

/// <summary>
/// A run of bytes that is downloaded and cached in chunks of equal size: a segment, or one of its indexes. Immutable.
/// </summary>
/// <param name="Key">The key of its object.</param>
/// <param name="Length">The number of its bytes.</param>
/// <param name="ChunkBytes">The size of every chunk but the last.</param>
/// <param name="SourceOf">Returns the source of the chunk with a position and a length.</param>
internal sealed record CachedObject(string Key, int Length, int ChunkBytes, Func<long, int, CacheSource> SourceOf)
{
    /// <summary>Whether a download may begin and end anywhere. In a compressed object it may not.</summary>
    public bool HasFreeRanges { get; init; }

    /// <summary>The position of the first chunk. Nothing below it can be read.</summary>
    public long Origin { get; init; }

    public long StartOfChunk(long position) => position - ((position - Origin) % ChunkBytes);

    public long EndOfChunk(long position) => Math.Min(StartOfChunk(position) + ChunkBytes, Length);

    public CacheSource ChunkAt(long position) =>
        SourceOf(StartOfChunk(position), (int)(EndOfChunk(position) - StartOfChunk(position)));

    /// <summary>The chunks that hold a range.</summary>
    public IEnumerable<CacheSource> Chunks(long position, long length)
    {
        for (long end = Math.Min(position + length, Length); position < end; position = EndOfChunk(position))
        {
            yield return ChunkAt(position);
        }
    }
}
