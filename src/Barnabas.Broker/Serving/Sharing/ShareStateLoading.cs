using Barnabas.Broker.Partitions;
using Barnabas.Coordination.ShareState;
using Barnabas.Protocol.Errors;
using Barnabas.Storage.Records;

namespace Barnabas.Broker.Sharing;

/// <summary>Reads the stored state of a share partition, and chooses the start offset of one that has none. Stateless.</summary>
internal static class ShareStateLoading
{
    /// <summary>A start offset that is chosen is stored at once, or the next leader would choose a later one.</summary>
    public static async Task<ShareStateResult> LoadAsync(SharePartitionKey key, Partition partition, int leaderEpoch, SharingContext context)
    {
        // Records that arrive while the state is read come after the group's first fetch.
        long latest = partition.HighWatermark;
        var stored = await context.Store.ReadAsync(key, leaderEpoch).ConfigureAwait(false);
        if (stored.Error != ErrorCode.None || stored.StartOffset >= 0)
        {
            return stored;
        }

        long start = latest;
        if (context.SettingsOf(key.GroupId, null).ResetAge is { } age)
        {
            long since = context.Time.GetUtcNow().ToUnixTimeMilliseconds() - (long)age.TotalMilliseconds;
            start = partition.Log.LogStartOffset;
            if (since > 0)
            {
                var found = await FindAsync(partition, since, context).ConfigureAwait(false);
                if (found.ErrorCode is not (ErrorCode.None or ErrorCode.OffsetNotAvailable))
                {
                    return new(found.ErrorCode, "The log could not be searched for the offset that share.auto.offset.reset asks for.");
                }

                start = found.Offset >= 0 ? found.Offset : latest;
            }
        }

        var written = await context.Store.WriteAsync(key, new(stored.StateEpoch, leaderEpoch, start, 0, [])).ConfigureAwait(false);
        return written.Error == ErrorCode.None ? stored with { StartOffset = start, Batches = [] } : written;
    }

    private static async Task<TimestampOffset> FindAsync(Partition partition, long since, SharingContext context)
    {
        if (!PartitionOffsets.NeedsStore(partition, since))
        {
            return await context.Disk.Run(() => partition.OffsetFor(since, IsolationLevel.ReadUncommitted)).ConfigureAwait(false);
        }

        var reads = partition.RemoteReads!;
        var found = await PartitionOffsets
            .SearchAsync(partition, since, IsolationLevel.ReadUncommitted, context.Disk, reads.SearchTimeout, context.Calls.Stopping)
            .ConfigureAwait(false);
        if (found.ErrorCode is ErrorCode.None or ErrorCode.OffsetNotAvailable)
        {
            return found;
        }

        // Members fetch again at once, and each fetch would search the store.
        await context.Calls.DelayAsync(TimeSpan.FromMilliseconds(reads.MaxWaitMs)).ConfigureAwait(false);
        return found with { ErrorCode = ErrorCode.ReplicaNotAvailable };
    }
}
