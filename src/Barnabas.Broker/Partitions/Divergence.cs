using Barnabas.Broker.Fetching;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using Barnabas.Storage;
using Barnabas.Storage.Epochs;
using Barnabas.Storage.Logs;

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
        if (isFollower && asked.FetchOffset > start && log.Epochs.Entries is [var first, ..] && first.Epoch > asked.LastFetchedEpoch && first.StartOffset > start)
        {
            var (error, isGap) = BeginsWithGap(log, start, first);
            if (error != ErrorCode.None)
            {
                return FetchPartitionResult.Failed(error);
            }

            end = isGap ? end with { EndOffset = start } : end;
        }

        return end.Epoch >= asked.LastFetchedEpoch && end.EndOffset >= asked.FetchOffset
            ? null
            : new FetchPartitionResult(ErrorCode.None, partition.HighWatermark, log.LastStableOffset, log.LogStartOffset, RecordData.Empty)
            {
                DivergingEpoch = (end.Epoch, end.EndOffset),
            };
    }

    /// <summary>
    /// Whether the log has no batch before its first known epoch. It was then copied after compaction, and any epoch may have written the missing offsets, so
    /// a follower has to drop what it has there. That loses nothing, because the records have been replaced. Messages of formats v0 and v1 have no epoch either,
    /// but a follower needs those.
    /// </summary>
    private static (ErrorCode Error, bool IsGap) BeginsWithGap(PartitionLog log, long start, EpochEntry first)
    {
        var (error, memory, length) = log.ReadToMemory(start, maxBytes: 1, minOneMessage: true, long.MaxValue);
        using (memory)
        {
            return (error, memory is not null && FetchedBatches.OffsetsOfFirst(memory.Memory[..length]) is var (offset, _) && offset >= first.StartOffset);
        }
    }
}
