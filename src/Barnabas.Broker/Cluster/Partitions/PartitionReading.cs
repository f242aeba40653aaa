using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;

namespace Barnabas.Broker.Partitions;

/// <summary>
/// Reads a partition for consumers and followers. Consumers read up to the high watermark, or with read_committed up to the last stable offset; followers see
/// all of the leader's log. Stateless.
/// </summary>
internal static class PartitionReading
{
    private const int DebuggingConsumer = -2;

    /// <summary>Reads records from the requested offset on, as a range of a local or remote segment.</summary>
    public static FetchPartitionResult Read(Partition partition, FetchedPartition asked, int maxBytes, bool atLeastOneBatch, FetchLimits limits)
    {
        bool isFollower = limits.ReplicaId >= 0;
        asked.Watch?.Subscribe(partition.WatchersOf(isFollower));
        var error = partition.CheckLeaderEpoch(asked.CurrentLeaderEpoch);
        if (error != ErrorCode.None)
        {
            return FetchPartitionResult.Failed(error);
        }

        if (partition.IsDeposed || (!partition.Role.IsLeader && (isFollower || !limits.MayReadFollowers || partition.Role.AwaitsStore)))
        {
            return FetchPartitionResult.Failed(ErrorCode.NotLeaderOrFollower);
        }

        // Clients keep a preferred replica for minutes. After an error, librdkafka would refresh its metadata and come back.
        if (limits is { Rack.Length: > 0, ReplicaId: not DebuggingConsumer } && partition.IsFallingBehind && !HasMoreFor(partition, asked, limits))
        {
            return Redirect(partition, partition.Role.LeaderId);
        }

        // A consumer without a rack takes this follower for the leader. It would get records late or never, until it happens
        // to refresh its metadata.
        if (!partition.Role.IsLeader && limits.ReplicaId != DebuggingConsumer
            && (partition.IsWithdrawn || (partition.IsFallingBehind && !HasMoreFor(partition, asked, limits))))
        {
            return FetchPartitionResult.Failed(ErrorCode.NotLeaderOrFollower);
        }

        if (limits.Isolation is not (IsolationLevel.ReadUncommitted or IsolationLevel.ReadCommitted) || asked.MaxBytes < 0 || limits.MaxBytes < 0)
        {
            return FetchPartitionResult.Failed(ErrorCode.InvalidRequest);
        }

        if (isFollower && asked.Deletion is { } deletion)
        {
            if (asked.CurrentLeaderEpoch < 0 || !partition.IsFollowedBy(limits.ReplicaId, limits.ReplicaEpoch))
            {
                return FetchPartitionResult.Failed(ErrorCode.NotLeaderOrFollower);
            }

            // The follower retries. It must not cut its log before the deletion is safe here, because it would forget the deletion.
            if (MissedDeletions.TryStart(partition, deletion))
            {
                return FetchPartitionResult.Failed(ErrorCode.ReplicaNotAvailable);
            }
        }

        if (asked.LastFetchedEpoch >= 0 && Divergence.Of(partition, asked, isFollower) is { } diverging)
        {
            return diverging with { DeletedBelow = isFollower ? partition.Log.DeletedBelow : null };
        }

        if (!isFollower && partition.Role.IsLeader && limits.Rack is { Length: > 0 } rack && partition.ReplicaNear(rack, asked.FetchOffset) is { } near)
        {
            return Redirect(partition, near);
        }

        // Read this before the high watermark, which may advance in between.
        bool mayHideRecords = partition.MayHideRecords;

        // Read this before the records: a follower that gets all of them has caught up with this end offset, not with what is appended meanwhile.
        long logEnd = partition.Log.LogEndOffset;
        long highWatermark = partition.HighWatermark;
        long stable = Math.Min(partition.Log.LastStableOffset, highWatermark);
        long upTo = isFollower || limits.ReplicaId == DebuggingConsumer ? logEnd
            : limits.Isolation == IsolationLevel.ReadCommitted ? stable
            : highWatermark;

        // A consumer takes the high watermark for the end of the partition. If the commit may take long, the consumer still
        // gets the records below.
        if (mayHideRecords && !isFollower && limits.ReplicaId != DebuggingConsumer && asked.FetchOffset <= logEnd
            && (asked.FetchOffset >= upTo || partition.IsCommittingInherited))
        {
            // Clients expect OFFSET_NOT_AVAILABLE only in the versions that can read from followers.
            error = limits.MayReadFollowers ? ErrorCode.OffsetNotAvailable : ErrorCode.NotLeaderOrFollower;
            return FetchPartitionResult.Failed(error) with { AwaitsCommit = true };
        }

        // The watchers of consumers hear only of the high watermark, not of the end of the log or the last stable offset.
        bool isAtEnd = limits.ReplicaId != DebuggingConsumer && asked.FetchOffset >= (isFollower ? logEnd : highWatermark);
        bool wantsAborted = !isFollower && limits.Isolation == IsolationLevel.ReadCommitted;
        if (!isFollower && isAtEnd && asked.FetchOffset == logEnd)
        {
            // A client without fetch sessions names all its idle partitions each time, and each object that is touched is a cache miss.
            return new(ErrorCode.None, highWatermark, stable, partition.Log.LogStartOffset, RecordData.Empty)
            {
                AbortedTransactions = wantsAborted ? [] : null,
                IsAtEnd = true,
            };
        }

        // A consumer without leader epochs may have its offset from a successor. OFFSET_OUT_OF_RANGE would make it reset its position.
        if (!isFollower && isAtEnd && asked.FetchOffset > logEnd && asked.CurrentLeaderEpoch < 0 && partition.Role.IsLeader && partition.MayBeDeposed)
        {
            return FetchPartitionResult.Failed(ErrorCode.NotLeaderOrFollower);
        }

        if (limits.ReplicaId != DebuggingConsumer && partition.Repair.Withholds(asked.FetchOffset))
        {
            return FetchPartitionResult.Failed(ErrorCode.KafkaStorageError);
        }

        bool isThrottled = isFollower && partition.IsThrottled;
        if (isThrottled && partition.HoldsUp(limits.ReplicaId))
        {
            (maxBytes, atLeastOneBatch) = (0, false);
        }

        var bounds = new ReadBounds(asked.FetchOffset, upTo, Math.Min(maxBytes, asked.MaxBytes), atLeastOneBatch, wantsAborted)
        {
            MemoryOwner = limits.MemoryOwner,
            AwaitsOtherLoad = limits.AwaitsOtherLoad,
        };
        var read = ReadLog(partition, bounds, isFollower, out var aborted);

        // Segments that are missing only here must not make the followers delete theirs.
        long logStart = isFollower ? partition.Log.DeletedBelow : partition.Log.LogStartOffset;
        if (read.Error == ErrorCode.OffsetMovedToTieredStorage)
        {
            // The follower starts over at the local start, and takes its log start from this response.
            return FetchPartitionResult.Failed(read.Error) with { HighWatermark = highWatermark, LogStartOffset = logStart };
        }

        if (read.Error == ErrorCode.CorruptMessage)
        {
            partition.Repair.Verify(asked.FetchOffset, bytes: 0);
        }

        if (read.Error != ErrorCode.None)
        {
            long? deletedBelow = isFollower && read.Error == ErrorCode.OffsetOutOfRange ? logStart : null;
            return FetchPartitionResult.Failed(read.Error) with { AwaitsStore = read.AwaitsStore, DeletedBelow = deletedBelow };
        }

        if (isFollower)
        {
            var fetch = new FollowerFetch(limits.ReplicaId, limits.ReplicaEpoch, asked.FetchOffset, asked.LogStartOffset)
            {
                Stored = asked.Stored,
                Standing = asked.Watch,
                WaitsForMore = limits.MinBytes > 1,
                SentBytes = read.FirstEntryIncomplete ? 0 : read.Records?.Length ?? 0,
            };
            if (!partition.OnFollowerFetch(fetch, logEnd))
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
            return new(ErrorCode.None, highWatermark, stable, logStart, RecordData.Empty) { CannotGrow = true };
        }

        RecordReader.OnServed(partition, read.Records);
        return new(ErrorCode.None, highWatermark, stable, logStart, read.Records is { } records ? new RecordData(records) : RecordData.Empty)
        {
            AbortedTransactions = aborted,
            Holes = isFollower || limits.ReplicaId == DebuggingConsumer ? partition.Log.Damage.HolesAfter(isFollower ? 0 : asked.FetchOffset) : null,
            Arrival = limits.WantsArrivals && read.Records is not null ? partition.Log.ArrivalOf(asked.FetchOffset) : null,
            IsThrottled = isThrottled,
            IsAtEnd = isAtEnd,
            CannotGrow = read.IsInClosedSegment,
            AwaitsStore = read.AwaitsStore,
        };
    }

    /// <summary>Reads records and, for read_committed, the aborted transactions among them; null for other readers.</summary>
    private static PartitionRead ReadLog(
        Partition partition, in ReadBounds bounds, bool isFollower, out List<FetchResponse.AbortedTransaction>? aborted)
    {
        while (true)
        {
            // A follower copies only what is local.
            var read = isFollower
                ? PartitionRead.Of(partition.Log.Read(bounds.From, bounds.MaxBytes, bounds.AtLeastOneBatch, bounds.UpTo))
                : RecordReader.Read(partition, bounds);
            aborted = bounds.WantsAborted ? [] : null;
            if (aborted is null || read.Records is null)
            {
                return read;
            }

            bool kept = false;
            try
            {
                if (RecordReader.ReadAborted(partition, bounds.From, read, out var found) is not ErrorCode.None and var error)
                {
                    return new() { Error = error };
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

    /// <summary>
    /// Whether a follower whose writes hang still has records for a consumer. While that follower is in the ISR, the leader
    /// would only send the consumer back.
    /// </summary>
    private static bool HasMoreFor(Partition follower, FetchedPartition asked, FetchLimits limits)
    {
        long end = limits.Isolation == IsolationLevel.ReadCommitted
            ? Math.Min(follower.Log.LastStableOffset, follower.HighWatermark)
            : follower.HighWatermark;
        return asked.FetchOffset < end && !follower.Repair.IsOutOfSync && !follower.IsWithdrawn && !follower.Log.Activity.ReadsHang;
    }

    private static FetchPartitionResult Redirect(Partition partition, int replica) =>
        new(ErrorCode.None, partition.HighWatermark, partition.Log.LastStableOffset, partition.Log.LogStartOffset, RecordData.Empty)
        {
            PreferredReplica = replica,
        };
}
