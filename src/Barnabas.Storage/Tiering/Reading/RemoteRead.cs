using Barnabas.Memory;

namespace Barnabas.Storage.Tiering.Reading;

/// <summary>What to read from the remote segments of a partition.</summary>
/// <param name="Offset">The first batch holds this offset, or follows it.</param>
/// <param name="MaxOffset">Only batches that end below this offset are returned.</param>
/// <param name="MaxBytes">The limit for all batches.</param>
/// <param name="MinOneBatch">Whether the first batch may exceed that limit.</param>
internal readonly record struct RemoteRead(long Offset, long MaxOffset, int MaxBytes, bool MinOneBatch)
{
    /// <summary>
    /// Whose share of the memory budget holds the records, if they are returned in memory. Null for the node's.
    /// </summary>
    /// <seealso cref="MemoryOwners"/>
    public string? MemoryOwner { get; init; }
}
