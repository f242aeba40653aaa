namespace Barnabas.Protocol.Records;

/// <summary>
/// Record bytes that are not in memory, such as a range of a segment file. The encoder writes their length and leaves a gap, which the connection
/// fills from the source (sendfile). Immutable.
/// </summary>
public abstract class RecordsSource
{
    /// <summary>The number of bytes.</summary>
    public abstract int Length { get; }

    /// <summary>How many of the bytes the source keeps in memory, under a reservation of its own.</summary>
    internal virtual int MemoryBytes => 0;
}
