using Barnabas.Broker.Fetching;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;
using Barnabas.Storage;

namespace Barnabas.Broker.Partitions;

/// <summary>
/// Reads a partition for consumers and followers. Consumers read up to the high watermark, or with read_committed up to the last stable offset; followers see
/// all of the leader's log. Stateless.
/// </summary>
internal static class PartitionReading
{
    private const int DebuggingConsumer = -2;
    private const long UpToHighWatermark = -1;

    /// <summary>Reads records from the requested offset on, as a range of a segment file.</summary>
    public static FetchPartitionResult Read(Partition partition, FetchedPartition asked, int maxBytes, bool atLeastOneBatch, FetchLimits limits)
    {
        bool isFollower = limits.ReplicaId >= 0;
        asked.Watch?.Subscribe(partition.WatchersOf(isFollower));
        var error = partition.CheckLeaderEpoch(asked.CurrentLeaderEpoch);
        if (error != ErrorCode.None)
        {
            return FetchPartitionResult.Failed(error);
        }

        if (!partition.Role.IsLeader && (isFollower || !limits.MayReadFollowers))
        {
            return FetchPartitionResult.Failed(ErrorCode.NotLeaderOrFollower);
        }

        // A withdrawn follower does not copy, so it would answer "nothing new" until the consumer happens to refresh its metadata.
        if (!partition.Role.IsLeader && partition.IsWithdrawn && limits.ReplicaId != DebuggingConsumer)
        {
            return FetchPartitionResult.Failed(ErrorCode.NotLeaderOrFollower);
        }

        if (!Enum.IsDefined(limits.Isolation) || asked.MaxBytes < 0 || limits.MaxBytes < 0)
        {
            return FetchPartitionResult.Failed(ErrorCode.InvalidRequest);
        }

        if (asked.LastFetchedEpoch >= 0 && Divergence.Of(partition, asked, isFollower) is { } diverging)
        {
            return diverging;
        }

        if (!isFollower && partition.Role.IsLeader && limits.Rack is { Length: > 0 } rack && partition.ReplicaNear(rack, asked.FetchOffset) is { } near)
        {
            return new(ErrorCode.None, partition.HighWatermark, partition.Log.LastStableOffset, partition.Log.LogStartOffset, RecordData.Empty) { PreferredReplica = near };
        }

        // Read this before the records: a follower that gets all of them has caught up with this end offset, not with what is appended meanwhile.
        long logEnd = partition.Log.LogEndOffset;
        long highWatermark = partition.HighWatermark;
        long stable = Math.Min(partition.Log.LastStableOffset, highWatermark);
        long upTo = isFollower || limits.ReplicaId == DebuggingConsumer ? logEnd
            : limits.Isolation == IsolationLevel.ReadCommitted ? stable
            : highWatermark;

        // The watchers of consumers hear only of the high watermark, not of the end of the log or the last stable offset.
        bool isAtEnd = limits.ReplicaId != DebuggingConsumer && asked.FetchOffset >= (isFollower ? logEnd : highWatermark);
        var isolation = isFollower ? IsolationLevel.ReadUncommitted : limits.Isolation;
        bool isThrottled = isFollower && partition.IsThrottled;
        if (isThrottled && partition.HoldsUp(limits.ReplicaId))
        {
            (maxBytes, atLeastOneBatch) = (0, false);
        }

        var read = ReadLog(partition.Log, asked.FetchOffset, Math.Min(maxBytes, asked.MaxBytes), atLeastOneBatch, upTo, isolation, out var aborted);
        if (read.ErrorCode != ErrorCode.None)
        {
            return FetchPartitionResult.Failed(read.ErrorCode);
        }

        if (isFollower)
        {
            if (!partition.OnFollowerFetch(new(limits.ReplicaId, limits.ReplicaEpoch, asked.FetchOffset, asked.LogStartOffset) { Standing = asked.Watch }, logEnd))
            {
                read.Records?.Dispose();
                return FetchPartitionResult.Failed(ErrorCode.NotLeaderOrFollower);
            }

            highWatermark = partition.HighWatermark;
        }

        if (read.FirstEntryIncomplete && limits.AtLeastOneBatch)
        {
            // The first batch does not fit completely. Without records the client simply fetches again, but it would treat an incomplete batch as an error.
            read.Records?.Dispose();
            return new(ErrorCode.None, highWatermark, stable, read.LogStartOffset, RecordData.Empty) { CannotGrow = true };
        }

        return new(ErrorCode.None, highWatermark, stable, read.LogStartOffset, read.Records is { } records ? new RecordData(records) : RecordData.Empty)
        {
            AbortedTransactions = aborted,
            IsThrottled = isThrottled,
            IsAtEnd = isAtEnd,
            CannotGrow = read.IsInClosedSegment,
        };
    }

    /// <summary>Serves ListOffsets. The latest offset depends on the isolation level: it is the offset up to which this client may read.</summary>
    public static TimestampOffset OffsetFor(Partition partition, long timestamp, IsolationLevel isolation)
    {
        long bound = isolation == IsolationLevel.ReadCommitted ? partition.Log.LastStableOffset : partition.HighWatermark;
        // A new leader's high watermark may be behind the previous leader's, and the latest offset must never go backwards.
        var uncertain = partition.HighWatermark < partition.Role.EpochStart ? ErrorCode.OffsetNotAvailable : ErrorCode.None;
        if (timestamp == ListOffsetsTimestamp.Latest)
        {
            return uncertain != ErrorCode.None ? TimestampOffset.None with { ErrorCode = uncertain } : new(ErrorCode.None, bound, UpToHighWatermark, partition.LeaderEpoch);
        }

        var found = partition.Log.FetchOffsetByTimestamp(timestamp);
        bool isRecord = timestamp is not (ListOffsetsTimestamp.Earliest or ListOffsetsTimestamp.EarliestLocal);
        return isRecord && found.Offset >= bound ? TimestampOffset.None with { ErrorCode = uncertain } : found;
    }

    /// <summary>Reads records and, for read_committed, the aborted transactions among them; null for other readers.</summary>
    private static LogReadResult ReadLog(
        PartitionLog log, long from, int maxBytes, bool atLeastOneBatch, long upTo, IsolationLevel isolation, out List<FetchResponse.AbortedTransaction>? aborted)
    {
        while (true)
        {
            var read = log.Read(from, maxBytes, atLeastOneBatch, upTo);
            aborted = isolation == IsolationLevel.ReadCommitted ? [] : null;
            if (aborted is null || read.Records is null)
            {
                return read;
            }

            bool kept = false;
            try
            {
                if (log.ReadAbortedTransactions(from, read.Records, out var found) is not ErrorCode.None and var error)
                {
                    return new() { ErrorCode = error };
                }

                if (found is not null)
                {
                    aborted.AddRange(found.Select(static transaction => new FetchResponse.AbortedTransaction { ProducerId = transaction.ProducerId, FirstOffset = transaction.FirstOffset }));
                    kept = true;
                    return read;
                }
            }
            finally
            {
                if (!kept)
                {
                    read.Records.Dispose();
                }
            }
        }
    }
}
