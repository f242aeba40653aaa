using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using Barnabas.Storage;

namespace Barnabas.Broker.Partitions;

/// <summary>Finds out from the epoch of a fetcher's last record whether its log has diverged from this one (KIP-595). Stateless.</summary>
internal static class Divergence
{
    /// <summary>Returns the response to a fetcher that may not read from its offset, or null if it may.</summary>
    public static FetchPartitionResult? Of(Partition partition, FetchedPartition asked, bool isFollower)
    {
        var log = partition.Log;
        long start = log.LogStartOffset;
        var end = log.OffsetForLeaderEpoch(asked.LastFetchedEpoch);
        if (end.Epoch < 0 || asked.FetchOffset < start)
        {
            return FetchPartitionResult.Failed(ErrorCode.OffsetOutOfRange);
        }

        // A consumer is left alone: it keeps no records, and would report a truncation that may never have happened.
        var (error, isHidden) = isFollower ? LogComparison.IsHiddenByGap(log, asked.FetchOffset, asked.LastFetchedEpoch) : (ErrorCode.None, false);
        if (error != ErrorCode.None)
        {
            return FetchPartitionResult.Failed(error);
        }

        if (isHidden)
        {
            // An offset below the start makes any follower start over. Cut at the start itself, it could keep a transaction whose marker was in the gap.
            end = end with { EndOffset = Math.Max(start - 1, 0) };
        }

        return end.Epoch >= asked.LastFetchedEpoch && end.EndOffset >= asked.FetchOffset
            ? null
            : new FetchPartitionResult(ErrorCode.None, partition.HighWatermark, log.LastStableOffset, log.LogStartOffset, RecordData.Empty)
            {
                DivergingEpoch = (end.Epoch, end.EndOffset),
            };
    }
}
