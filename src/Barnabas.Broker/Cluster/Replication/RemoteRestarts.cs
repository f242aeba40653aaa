using Barnabas.Broker.Background;
using Barnabas.Broker.Partitions;
using Barnabas.Broker.RemoteLogs;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;
using Barnabas.Storage.Records;
using Barnabas.Storage.Tiering.Catalog;
using Barnabas.Storage.Tiering.Reading;
using Barnabas.Storage.Tiering.Stores;

namespace Barnabas.Broker.Replication;

/// <summary>
/// Lets a follower skip the records that its leader has only in the remote store (KIP-405). The store and the metadata topic are read in the background, so
/// each OFFSET_MOVED_TO_TIERED_STORAGE takes one step, and the partition backs off between them. Used by one fetcher's loop.
/// </summary>
/// <param name="leader">Asks the leader.</param>
/// <param name="skipsUploaded">Returns <c>follower.fetch.last.tiered.offset.enable</c>.</param>
/// <param name="tasks">Owns the background work.</param>
/// <param name="stopping">Cancels it.</param>
internal sealed class RemoteRestarts(LeaderOffsets leader, Func<bool> skipsUploaded, NodeTasks tasks, CancellationToken stopping)
{
    private const ErrorCode NotYet = ErrorCode.OffsetMovedToTieredStorage;
    private const int MaxCopiedBytes = 4 << 20;

    /// <summary>Returns None if the partition can be fetched again.</summary>
    public async Task<ErrorCode> StepAsync(Partition partition, FollowedPartition followed)
    {
        // The leader may have received the topic's settings before this broker.
        if (partition.Tier is not { } tier || partition.Log.Config is { Tiering: null } or { IsProvisional: true }
            || followed.Lookup is { Work.IsCompleted: false })
        {
            return NotYet;
        }

        RemoteLookup? done = followed.Lookup;
        followed.Lookup = null;
        if (done?.Found is var (segment, endState))
        {
            return await RestartAsync(tier, partition, followed, segment, endState).ConfigureAwait(false);
        }

        if (done?.Copied is var (batches, from, to) && from == followed.Offset)
        {
            var data = new FetchResponse.PartitionData
            {
                Records = new RecordData(batches),
                HighWatermark = to,
                LogStartOffset = partition.Log.LogStartOffset,
            };
            return FollowerLog.Take(partition, followed, data);
        }

        var (error, offset) = await FirstToCopyAsync(partition, followed).ConfigureAwait(false);
        if (error != ErrorCode.None || offset <= followed.Offset)
        {
            return error != ErrorCode.None ? error : NotYet;
        }

        if (offset <= partition.Log.LogEndOffset)
        {
            // Only records that were being compared are gone. The rest may be committed, so it stays.
            followed.UnconfirmedFrom = offset;
            return ErrorCode.None;
        }

        return await LookUpAsync(tier, partition, followed, offset).ConfigureAwait(false)
            ?? Refresh(tier, partition, followed, offset, isRefreshed: done?.RefreshedFor == offset);
    }

    private static RemotePartition RemoteOf(Partition partition) => new(partition.Id.Topic, partition.TopicId, partition.Id.Partition);

    private static async Task<(byte[], long, long)> CopyAsync(
        RemoteTier tier, RemoteLog remote, RemoteSegment segment, long from, long end, CancellationToken cancellation)
    {
        var history = new EpochHistory([.. segment.Epochs.Where(entry => entry.StartOffset < end)], end);
        var read = new RemoteRead(from, end, MaxCopiedBytes, MinOneBatch: true);
        while (true)
        {
            RemoteReadResult result = await tier.Reader.ReadAsync(remote, history, read, cancellation).ConfigureAwait(false);
            using RemoteRecords? records = result.Records;
            if (records is not null)
            {
                byte[] batches = new byte[records.Length];
                await records.CopyToAsync(batches).ConfigureAwait(false);
                return (batches, from, result.NextOffset);
            }

            if (result.NextOffset <= read.Offset)
            {
                throw new ObjectStoreException(
                    StoreFault.NoSuchObject,
                    $"The store has no records of {segment.Partition} from offset {from} to {end - 1}. This replica cannot catch up "
                    + "before the leader's local start has moved.");
            }

            read = read with { Offset = result.NextOffset };
        }
    }

    /// <summary>An empty replica may also skip the local records that are uploaded (KIP-1023), if the leader can tell where those end.</summary>
    private async Task<(ErrorCode Error, long Offset)> FirstToCopyAsync(Partition partition, FollowedPartition followed)
    {
        var local = await leader.ListAsync(partition.Id, followed.LeaderEpoch, ListOffsetsTimestamp.EarliestLocal).ConfigureAwait(false);
        if (local.ErrorCode != ErrorCode.None || !skipsUploaded() || partition.Log.Size > 0)
        {
            return (local.ErrorCode, local.Offset);
        }

        var pending = await leader.ListAsync(partition.Id, followed.LeaderEpoch, ListOffsetsTimestamp.EarliestPendingUpload).ConfigureAwait(false);
        return (ErrorCode.None, pending.ErrorCode == ErrorCode.None ? Math.Max(pending.Offset, local.Offset) : local.Offset);
    }

    /// <summary>Begins to get the log to an offset. Returns null if no known segment has the leader's record before it.</summary>
    private async Task<ErrorCode?> LookUpAsync(RemoteTier tier, Partition partition, FollowedPartition followed, long offset)
    {
        RemoteLog remote = partition.Log.Tiering.Remote ?? RemoteLog.Empty;
        RemoteSegment? partial = null;
        foreach (RemoteSegment segment in remote.Containing(offset - 1).OrderBy(static segment => segment.IsOutdated))
        {
            // After an unclean election, a segment may end with records that the leader does not have.
            var (error, isShared) = await IsSharedAsync(partition, followed, segment, segment.EndOffset).ConfigureAwait(false);
            if (isShared)
            {
                Begin(tier, partition, followed, async lookup =>
                    lookup.Found = (segment, await tier.Segments.ReadEndStateAsync(segment, stopping).ConfigureAwait(false)));
                return NotYet;
            }

            if (error == ErrorCode.None && partial is null)
            {
                (error, isShared) = await IsSharedAsync(partition, followed, segment, offset - 1).ConfigureAwait(false);
                partial = isShared ? segment : null;
            }

            if (error != ErrorCode.None)
            {
                return error;
            }
        }

        if (partial is null)
        {
            return null;
        }

        // Its producer snapshot is of another history. So the log continues before it, and copies the records that agree.
        if (partial.StartOffset > partition.Log.LogEndOffset)
        {
            return await LookUpAsync(tier, partition, followed, partial.StartOffset).ConfigureAwait(false);
        }

        long from = followed.Offset;
        Begin(tier, partition, followed, async lookup =>
            lookup.Copied = await CopyAsync(tier, remote, partial, from, offset, stopping).ConfigureAwait(false));
        return NotYet;
    }

    /// <summary>Asks whether the leader's log has a segment's record at an offset, and so all before it.</summary>
    private async Task<(ErrorCode Error, bool IsShared)> IsSharedAsync(
        Partition partition, FollowedPartition followed, RemoteSegment segment, long offset)
    {
        if (segment.Epochs.Where(entry => entry.StartOffset <= offset).Max(static entry => (int?)entry.Epoch) is not { } epoch)
        {
            return (ErrorCode.None, false);
        }

        var end = await leader.EndOfAsync(partition.Id, followed.LeaderEpoch, epoch).ConfigureAwait(false);
        return (end.ErrorCode, end.ErrorCode == ErrorCode.None && end.LeaderEpoch == epoch && end.EndOffset > offset);
    }

    private ErrorCode Refresh(RemoteTier tier, Partition partition, FollowedPartition followed, long offset, bool isRefreshed)
    {
        if (isRefreshed)
        {
            string cause = $"The leader of {partition.Id} has no local records below offset {offset}, but {RemoteMetadataRecords.Topic} lists no segment "
                + "that ends its history there. This replica cannot catch up before it does, or DeleteRecords moves the log start to that offset.";
            tier.ReportReadFailure(RemoteOf(partition), new ObjectStoreException(StoreFault.NoSuchObject, cause));
        }

        Begin(tier, partition, followed, async lookup =>
        {
            await tier.RefreshAsync(RemoteOf(partition), stopping).ConfigureAwait(false);
            lookup.RefreshedFor = offset;
        });
        return NotYet;
    }

    private async Task<ErrorCode> RestartAsync(RemoteTier tier, Partition partition, FollowedPartition followed, RemoteSegment segment, SegmentEndState endState)
    {
        var start = await leader.ListAsync(partition.Id, followed.LeaderEpoch, ListOffsetsTimestamp.Earliest).ConfigureAwait(false);
        if (start.ErrorCode != ErrorCode.None || segment.EndOffset < partition.Log.LogEndOffset)
        {
            return start.ErrorCode;
        }

        try
        {
            followed.UnconfirmedFrom = null;
            return partition.AsFollower.Restart(segment, endState, start.Offset, followed.LeaderEpoch);
        }
        catch (InvalidDataException damage)
        {
            tier.ReportReadFailure(RemoteOf(partition), new ObjectStoreException(StoreFault.Unreadable, damage.Message, damage));
            return ErrorCode.CorruptMessage;
        }
    }

    private void Begin(RemoteTier tier, Partition partition, FollowedPartition followed, Func<RemoteLookup, Task> work)
    {
        var lookup = followed.Lookup = new RemoteLookup();
        lookup.Work = tasks.RunAsync($"finding where {partition.Id} continues after its remote records", async () =>
        {
            try
            {
                await work(lookup).ConfigureAwait(false);
            }
            catch (ObjectStoreException failure)
            {
                tier.ReportReadFailure(RemoteOf(partition), failure);
            }
            catch (OperationCanceledException) when (stopping.IsCancellationRequested)
            {
                // The fetcher has ended, and nobody needs the result.
            }
        });
    }
}
