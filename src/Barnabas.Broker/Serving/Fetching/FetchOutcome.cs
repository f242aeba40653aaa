namespace Barnabas.Broker.Fetching;

/// <summary>The totals of reading all partitions of a fetch: the size of the records, and whether a partition has an error or anything else to report at once.</summary>
internal readonly record struct FetchOutcome(long Bytes, bool HasError)
{
    /// <summary>The longest that the fetch may wait, if a partition waits for the object store; otherwise 0.</summary>
    internal int RemoteWaitMs { get; init; }
}
