namespace Barnabas.Storage.Segments;

/// <summary>A segment on this broker's disk at one moment.</summary>
/// <param name="BaseOffset">Its first offset.</param>
/// <param name="NextOffset">The base offset of the next segment, or the log end offset.</param>
/// <param name="Size">Its bytes.</param>
/// <param name="LargestTimestamp">The largest timestamp of its records or, if they have none, when its file was last written.</param>
internal readonly record struct LocalSegment(long BaseOffset, long NextOffset, int Size, long LargestTimestamp)
{
    /// <summary>When it last got late records; 0 if it has none.</summary>
    public long ArrivedMs { get; init; }
}
