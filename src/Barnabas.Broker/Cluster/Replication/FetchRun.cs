using Barnabas.Broker.Partitions;
using Barnabas.Storage;

namespace Barnabas.Broker.Replication;

/// <summary>
/// A series of fetches of one partition that are ahead of its flushes. A run ends with a fetch that is not ahead, and
/// when the log is truncated or replaced. The leader counts a confirmation only within its run, so a late one cannot
/// stand for records that were fetched again. Owned by its <see cref="FollowedPartition"/>.
/// </summary>
internal sealed class FetchRun(long number, Partition partition)
{
    private readonly PartitionLog _log = partition.Log;
    private readonly int _truncations = partition.Log.TruncationsBegun;

    /// <summary>The end of the log when the latest flush of this run was started.</summary>
    public long End { get; set; }

    /// <summary>What the latest request has told the leader. Null before the first. Guarded by the fetcher's lock.</summary>
    public StoredEnd? Told { get; set; }

    /// <summary>Whether the log still has all records that it has had during this run.</summary>
    public bool IsIntact => partition.Log == _log && _log.TruncationsBegun == _truncations;

    /// <summary>Returns null unless the run <see cref="IsIntact"/>.</summary>
    public StoredEnd? ReadStored()
    {
        // Read first, because the offset may count the records from after a truncation.
        long offset = _log.DurableEnd;
        return IsIntact ? new StoredEnd(number, offset) : null;
    }
}
