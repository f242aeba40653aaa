using Barnabas.Broker.Background;
using Barnabas.Broker.Partitions;
using Barnabas.Broker.RemoteLogs;
using Barnabas.Protocol.Errors;
using Barnabas.Storage;
using Barnabas.Storage.Tiering.Catalog;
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

        return await LookUpAsync(tier, partition, followed, offset, isRefreshed: done?.RefreshedFor == offset).ConfigureAwait(false);
    }

    private static RemotePartition RemoteOf(Partition partition) => new(partition.Id.Topic, partition.TopicId, partition.Id.Partition);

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

    private async Task<ErrorCode> LookUpAsync(RemoteTier tier, Partition partition, FollowedPartition followed, long offset, bool isRefreshed)
    {
        foreach (RemoteSegment segment in partition.Log.Remote?.Containing(offset - 1).Where(static segment => !segment.Epochs.IsEmpty) ?? [])
        {
            // After an unclean election, a segment may end with records that the leader does not have.
            int epoch = segment.Epochs[^1].Epoch;
            var end = await leader.EndOfAsync(partition.Id, followed.LeaderEpoch, epoch).ConfigureAwait(false);
            if (end.ErrorCode != ErrorCode.None)
            {
                return end.ErrorCode;
            }

            if (end.LeaderEpoch == epoch && end.EndOffset > segment.EndOffset)
            {
                Begin(tier, partition, followed, async lookup =>
                    lookup.Found = (segment, await tier.Segments.ReadEndStateAsync(segment, stopping).ConfigureAwait(false)));
                return NotYet;
            }
        }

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
            return partition.RestartAsFollower(segment, endState, start.Offset, followed.LeaderEpoch);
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
