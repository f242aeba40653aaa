using Barnabas.Protocol.Errors;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Records;

namespace Barnabas.Broker.Partitions;

/// <summary>
/// Finds a partition's offsets for ListOffsets and for share groups. An isolation level limits the answer to the records
/// that the client may read. Followers and tools have none. Stateless.
/// </summary>
internal static class PartitionOffsets
{
    private const long NoTimestamp = -1;

    /// <summary>Whether the answer may lie in the object store, so that only <see cref="SearchAsync"/> can give it.</summary>
    public static bool NeedsStore(Partition partition, long timestamp) =>
        NamesRecord(timestamp) && partition is { RemoteReads: not null, Log.Config.Tiering: not null };

    /// <summary>Looks at the local log only. The latest offset is the one up to which the client may read.</summary>
    public static TimestampOffset Find(Partition partition, long timestamp, IsolationLevel? isolation)
    {
        if (isolation is not { } level)
        {
            return partition.Log.FetchOffsetByTimestamp(timestamp);
        }

        (long bound, var uncertain) = BoundOf(partition, level);
        if (timestamp == ListOffsetsTimestamp.Latest)
        {
            return uncertain != ErrorCode.None
                ? TimestampOffset.None with { ErrorCode = uncertain }
                : new(ErrorCode.None, bound, NoTimestamp, partition.LeaderEpoch);
        }

        // The other special timestamps name a boundary of a tier, which may be the end of the log.
        var found = partition.Log.FetchOffsetByTimestamp(timestamp);
        return NamesRecord(timestamp) && found.Offset >= bound ? TimestampOffset.None with { ErrorCode = uncertain } : found;
    }

    /// <summary>Finds a record by its timestamp in a partition that <see cref="NeedsStore"/>.</summary>
    public static async Task<TimestampOffset> SearchAsync(
        Partition partition, long timestamp, IsolationLevel? isolation, DiskThreads disk, TimeSpan limit, CancellationToken cancellation)
    {
        var role = partition.Role;
        var found = await partition.RemoteReads!.Lookups.FindAsync(partition, timestamp, disk, limit, cancellation).ConfigureAwait(false);
        if (partition.Role != role)
        {
            return TimestampOffset.None with { ErrorCode = ErrorCode.NotLeaderOrFollower };
        }

        (long bound, var uncertain) = isolation is { } level ? BoundOf(partition, level) : (long.MaxValue, ErrorCode.None);
        return found.Offset >= bound ? TimestampOffset.None with { ErrorCode = uncertain } : found;
    }

    private static bool NamesRecord(long timestamp) => timestamp is >= 0 or ListOffsetsTimestamp.MaxTimestamp;

    /// <summary>A new leader's high watermark may be behind the previous leader's, and the latest offset must never go backwards.</summary>
    private static (long Bound, ErrorCode Uncertain) BoundOf(Partition partition, IsolationLevel isolation)
    {
        // First, because the high watermark may advance in between.
        ErrorCode uncertain = partition.MayHideRecords ? ErrorCode.OffsetNotAvailable : ErrorCode.None;
        return (isolation == IsolationLevel.ReadCommitted ? partition.Log.LastStableOffset : partition.HighWatermark, uncertain);
    }
}
