using Barnabas.Broker.Background;
using Barnabas.Broker.Parts;
using Barnabas.Broker.RemoteLogs;
using Barnabas.Storage.Tiering.Catalog;
using Barnabas.Storage.Tiering.Layout;
using Barnabas.Storage.Tiering.Stores;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Tiering;

/// <summary>
/// Deletes what no partition's leader will: the segments of deleted topics, and objects that arrived after their deletion. It deletes
/// only what the metadata topic knows as this cluster's, and only reports the rest. Not thread-safe: one step runs at a time.
/// </summary>
internal sealed partial class StoreSweeper(NodeContext node, RemoteTier tier, SegmentTransfers transfers, MetadataBarrier cluster, NodeTasks tasks)
{
    /// <summary>No upload of the backup takes this long.</summary>
    private static readonly TimeSpan MaxUploadAge = TimeSpan.FromDays(1);

    private readonly ILogger _logger = node.Logging.CreateLogger<RemoteTier>();
    private readonly Dictionary<RemotePartition, PartitionDeletions> _deletions = [];

    /// <summary>When each topic was first found missing from the cluster's metadata and from the backup.</summary>
    private readonly Dictionary<Guid, long> _missingSince = [];

    public SegmentAudit Audit { get; } = new(tier, node.NewRandom(), tasks.Stopping);

    /// <summary>Deletes the segments of deleted topics in the partitions of the metadata topic that this broker leads.</summary>
    public async Task DeleteGoneTopicsAsync()
    {
        RemotePartition[] candidates =
        [
            .. tier.Metadata.Partitions.Where(static metadata => metadata is { IsLoaded: true, IsLedHere: true })
                .SelectMany(static metadata => metadata.Inspect(static state => state.Logs.Where(static entry => !entry.Log.IsEmpty).ToList()))
                .Select(static entry => entry.Partition),
        ];
        HashSet<Guid> gone = await GoneAsync(candidates).ConfigureAwait(false);
        RemotePartition[] due = [.. candidates.Where(partition => gone.Contains(partition.TopicId))];
        foreach (RemotePartition partition in _deletions.Keys.Except(due).ToList())
        {
            _deletions.Remove(partition);
            tier.Problems.OnSucceeded(TieringWork.Sweep, partition);
        }

        foreach (RemotePartition partition in due)
        {
            await DeleteAllAsync(partition).ConfigureAwait(false);
        }
    }

    /// <summary>Lists the whole store. Returns false if it is too early to tell which topics are gone.</summary>
    public async Task<bool> SweepAsync()
    {
        await tier.Claim.RequireAsync(tasks.Stopping).ConfigureAwait(false);
        foreach (RemoteMetadataPartition metadata in tier.Metadata.Partitions)
        {
            await metadata.RefreshAsync(tasks.Stopping).ConfigureAwait(false);
        }

        RemotePartition[] known =
            [.. tier.Metadata.Partitions.SelectMany(static metadata => metadata.Inspect(static state => state.Logs.Select(static entry => entry.Partition).ToList()))];
        HashSet<Guid> gone = await GoneAsync(known).ConfigureAwait(false);
        if (known.Any(partition => IsMissing(partition.TopicId) && _missingSince.ContainsKey(partition.TopicId) && !gone.Contains(partition.TopicId)))
        {
            return false;
        }

        Audit.Begin(known.Where(partition => !gone.Contains(partition.TopicId)).Select(LogOf));
        var tally = new Tally();
        string? continuation = null;
        do
        {
            ObjectPage page = await tier.Store.ListAsync("", continuation, tasks.Stopping).ConfigureAwait(false);
            await SweepPageAsync(page, gone, tally).ConfigureAwait(false);
            continuation = page.Continuation;
        }
        while (continuation is not null);

        await Audit.FinishAsync().ConfigureAwait(false);
        await tally.TryAsync(tier.Store.AbortUploadsAsync("", IsAbandoned, tasks.Stopping)).ConfigureAwait(false);
        if (tally.FirstFailure is { } failure)
        {
            LogStuck(tally.Failures, failure.Message);
        }

        if (tally.Deleted > 0)
        {
            LogSwept(tally.Deleted, tier.Store.Location);
        }

        if (tally.Unknown > 0)
        {
            LogUnknown(tier.Store.Location, tally.Unknown, tally.UnknownBytes, tally.FirstUnknown!);
        }

        return true;
    }

    private RemoteLog LogOf(RemotePartition partition) => tier.Catalog.Find(partition.TopicId, partition.Partition) ?? RemoteLog.Empty;

    private async Task DeleteAllAsync(RemotePartition partition)
    {
        _deletions.TryAdd(partition, new PartitionDeletions(transfers));
        try
        {
            while (LogOf(partition) is { IsEmpty: false } log)
            {
                await _deletions[partition].DeleteSomeAsync(log.Unfinished.Concat(log.Finished)).ConfigureAwait(false);
            }

            LogDeleted(partition);
        }
        catch (ObjectStoreException failure) when (!tasks.IsStopping)
        {
            tier.Problems.OnFailed(TieringWork.Sweep, partition, failure);
        }
    }

    private bool IsAbandoned(string upload, DateTimeOffset? began) => ObjectKeys.TryParse(upload, out SegmentKey key)
        ? tier.Metadata.Of(key.Partition).Inspect(state => state.IsAbandoned(key.SegmentId))
        : upload.StartsWith("_barnabas/", StringComparison.Ordinal) && node.Time.GetUtcNow() - began > MaxUploadAge;

    private async Task SweepPageAsync(ObjectPage page, HashSet<Guid> gone, Tally tally)
    {
        HashSet<RemoteMetadataPartition> refreshed = [];
        foreach (ListedObject listed in page.Objects)
        {
            if (!ObjectKeys.TryParse(listed.Key, out SegmentKey key))
            {
                continue;
            }

            Audit.OnListed(key, listed.Size);
            RemoteMetadataPartition metadata = tier.Metadata.Of(key.Partition);
            if (!IsRecorded() && refreshed.Add(metadata))
            {
                // Its upload may have begun during the listing.
                await metadata.RefreshAsync(tasks.Stopping).ConfigureAwait(false);
            }

            if (IsRecorded())
            {
                continue;
            }

            if (gone.Contains(key.Partition.TopicId) || metadata.Inspect(state => state.IsAbandoned(key.SegmentId)))
            {
                tally.Deleted += await tally.TryAsync(tier.Store.DeleteAsync(listed.Key, tasks.Stopping)).ConfigureAwait(false) ? 1 : 0;
            }
            else if (await tier.Store.ListAsync(listed.Key, null, tasks.Stopping).ConfigureAwait(false) is { Objects.Count: > 0 })
            {
                // Asked again, because the segment may have expired during the listing.
                tally.Unknown++;
                tally.UnknownBytes += listed.Size;
                tally.FirstUnknown ??= listed.Key;
            }

            bool IsRecorded() => metadata.Inspect(state => state.Find(key.SegmentId) is not null);
        }
    }

    private bool IsMissing(Guid topicId) => cluster.Known.Topics.Find(topicId) is null;

    /// <summary>
    /// Returns the topics that are certainly deleted. A topic exists before its segments do, so it is deleted if metadata that is newer
    /// than those lacks it. The delay outlasts a controller that does not know yet that it was replaced.
    /// </summary>
    private async Task<HashSet<Guid>> GoneAsync(IEnumerable<RemotePartition> partitions)
    {
        var delay = TimeSpan.FromMilliseconds(Math.Min(node.Current.Value.TopicDefaults.Log.FileDeleteDelayMs, int.MaxValue));
        HashSet<Guid> gone = [];
        foreach (Guid topicId in partitions.Select(static partition => partition.TopicId).Distinct().Where(IsMissing))
        {
            // After a recovery of the quorum, the metadata may lack a topic that nobody has deleted.
            if (node.Current.IsCleanupPaused || await tier.KeepsDeletedAsync(topicId).ConfigureAwait(false))
            {
                _missingSince.Remove(topicId);
                continue;
            }

            _missingSince.TryAdd(topicId, node.Time.GetTimestamp());
            if (node.Time.GetElapsedTime(_missingSince[topicId]) >= delay)
            {
                gone.Add(topicId);
            }
        }

        if (gone.Count > 0 && await cluster.LatestAsync().ConfigureAwait(false) is null)
        {
            throw new ObjectStoreException(StoreFault.Unavailable, "No controller confirms which topics are deleted. With ACLs, the brokers need Describe on the cluster.");
        }

        gone.RemoveWhere(topicId => !IsMissing(topicId));
        return gone;
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "Deleted the remote segments of {Partition}, whose topic is deleted")]
    private partial void LogDeleted(RemotePartition partition);

    [LoggerMessage(Level = LogLevel.Information, Message = "Deleted {Count} objects of abandoned uploads and deleted topics from {Store}")]
    private partial void LogSwept(long count, string store);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "{Store} has {Count} objects with {Bytes} bytes of segments that this cluster does not know, such as {Key}. They stay until you delete them")]
    private partial void LogUnknown(string store, long count, long bytes, string key);

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Count} deletions of leftovers failed, and wait for the next sweep. {Reason}")]
    private partial void LogStuck(long count, string reason);

    private sealed class Tally
    {
        public long Deleted { get; set; }

        public long Unknown { get; set; }

        public long UnknownBytes { get; set; }

        public string? FirstUnknown { get; set; }

        public long Failures { get; private set; }

        public ObjectStoreException? FirstFailure { get; private set; }

        /// <summary>Counts a failure, so that it does not stop the sweep.</summary>
        public async Task<bool> TryAsync(Task deletion)
        {
            try
            {
                await deletion.ConfigureAwait(false);
                return true;
            }
            catch (ObjectStoreException failure)
            {
                Failures++;
                FirstFailure ??= failure;
                return false;
            }
        }
    }
}
