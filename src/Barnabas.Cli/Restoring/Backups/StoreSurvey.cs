using System.Collections.Concurrent;
using System.Text.Json.Serialization.Metadata;
using Barnabas.Broker.Backups;
using Barnabas.Broker.Topics;
using Barnabas.Metadata;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.Wire;
using Barnabas.Storage.Checkpoints;
using Barnabas.Storage.Logs;
using Barnabas.Storage.Producers;
using Barnabas.Storage.Tiering.Catalog;
using Barnabas.Storage.Tiering.Layout;
using Barnabas.Storage.Tiering.Stores;

namespace Barnabas.Cli.Restoring.Backups;

/// <summary>
/// Reads what a store knows about a cluster: its backup, the manifests, and the indexes of one segment per partition. It reads
/// no records of users, and writes nothing. Every failure is an <see cref="ObjectStoreException"/>.
/// </summary>
internal sealed class StoreSurvey(RemoteSegments segments, CancellationToken cancellation)
{
    private const int ConcurrentReads = 32;

    /// <summary>A restore surveys the store twice, and a manifest never changes.</summary>
    private readonly ConcurrentDictionary<SegmentKey, Manifest> _manifests = [];

    private IObjectStore Store => segments.Store;

    /// <summary>Returns the ids of all backups in the store.</summary>
    public async Task<List<Guid>> ListBackupsAsync()
    {
        List<Guid> ids = [];
        await foreach (string key in KeysAsync(BackupStore.Root).ConfigureAwait(false))
        {
            if (key[BackupStore.Root.Length..].Split('/') is [var name, BackupStore.Cluster] && KafkaUuid.TryParse(name, out Guid id))
            {
                ids.Add(id);
            }
        }

        return [.. ids.Order()];
    }

    /// <summary>Whether a node has run or been restored with this id. A plan that no node has applied does not count.</summary>
    public async Task<bool> HasNodesAsync(string clusterId)
    {
        string[] traces = [BackupStore.Heartbeats, RestoredNode.Folder, RestoredQuorum.Name];
        foreach (Guid id in await ListBackupsAsync().ConfigureAwait(false))
        {
            var backup = new BackupStore(Store, id);
            var cluster = await backup.ReadIfIntactAsync(BackupStore.Cluster, BackupJson.Default.ClusterBackup, cancellation)
                .ConfigureAwait(false);
            var keys = traces.ToAsyncEnumerable().SelectMany(trace => KeysAsync(backup.KeyOf(trace)));
            if (cluster?.ClusterId == clusterId && await keys.AnyAsync(cancellation).ConfigureAwait(false))
            {
                return true;
            }
        }

        return false;
    }

    public async Task<bool> ExistsAsync(string key) =>
        await KeysAsync(key).ContainsAsync(key, cancellationToken: cancellation).ConfigureAwait(false);

    public async Task<List<Heartbeat>> ReadHeartbeatsAsync(BackupStore backup) =>
        [.. (await ReadAllAsync(backup, BackupStore.Heartbeats, BackupJson.Default.Heartbeat).ConfigureAwait(false)).Values];

    /// <summary>Returns null if there is no such backup.</summary>
    public async Task<RestoreFacts?> ReadAsync(BackupStore backup, string? point, long? atMs = null)
    {
        var cluster = await backup.ReadAsync(BackupStore.Cluster, BackupJson.Default.ClusterBackup, cancellation).ConfigureAwait(false);
        if (cluster is null)
        {
            return null;
        }

        ChosenPoint? chosen = await ChosenPoint.ReadAsync(backup, cluster, point, atMs, cancellation).ConfigureAwait(false);
        cluster = chosen?.MetadataOf(cluster) ?? cluster;
        if (RestoreRules.WhyUnusable(cluster) is { } reason)
        {
            throw backup.Unreadable(BackupStore.Cluster, reason);
        }

        var positions = await ReadAllAsync(backup, BackupStore.Positions, BackupJson.Default.PositionsBackup).ConfigureAwait(false);
        List<string> superseded = await KeysAsync(backup.KeyOf(BackupStore.Superseded)).ToListAsync(cancellation).ConfigureAwait(false);
        var facts = new RestoreFacts(cluster)
        {
            Id = backup.Id,
            Point = chosen,
            HasPacks = await KeysAsync(backup.KeyOf(PackStore.Root)).AnyAsync(cancellation).ConfigureAwait(false),
            Superseded = [.. superseded.Order(StringComparer.Ordinal)],
            Heartbeats = await ReadHeartbeatsAsync(backup).ConfigureAwait(false),
            Positions = [.. positions.Values.SelectMany(static broker => broker.Positions)],
            BrokersWithoutPositions = positions.ContainsKey(RestorePlan.PositionsName)
                ? []
                : [.. cluster.Brokers.Where(id => !positions.ContainsKey(BackupStore.PositionsOf(id)))],
            Offsets = await ReadOffsetsAsync(backup, cluster, TopicName.ConsumerOffsets).ConfigureAwait(false),
            Queues = await ReadOffsetsAsync(backup, cluster, TopicName.ShareGroupState).ConfigureAwait(false),
            Schemas = await ReadSchemasAsync(backup, cluster).ConfigureAwait(false),
        };
        if (facts.Positions.FirstOrDefault(static one => one.Start < 0 || one.End < 0 || one.LeaderEpoch >= int.MaxValue / 2) is { } odd)
        {
            string partition = $"Partition {odd.Partition} of topic {KafkaUuid.ToText(odd.TopicId)}";
            throw backup.Unreadable(BackupStore.Positions, $"{partition} has an impossible offset or epoch.");
        }

        // Until a restored cluster has run, it has used no offset again.
        var restored = facts.Heartbeats.Count > 0 ? positions.GetValueOrDefault(RestorePlan.PositionsName) : null;
        return await WithRecordsAsync(facts, restored?.Positions ?? [], prefix: "").ConfigureAwait(false);
    }

    /// <summary>Adds the segments below a prefix, and the packs.</summary>
    public async Task<RestoreFacts> WithRecordsAsync(RestoreFacts facts, IReadOnlyList<SavedPosition> restored, string prefix)
    {
        facts = await WithSegmentsAsync(facts, restored, prefix).ConfigureAwait(false);
        if (facts.Point is { } chosen)
        {
            facts = await PointSurvey.AddAsync(facts, chosen, Store, cancellation).ConfigureAwait(false);
            await chosen.RequireKeptAsync(new BackupStore(Store, facts.Id), facts.Cluster.Topics, cancellation).ConfigureAwait(false);
        }

        return facts;
    }

    /// <summary>Starts no threads, so a simulation can run it.</summary>
    private async Task ForEachAsync<T>(IEnumerable<T> items, Func<T, CancellationToken, Task> read)
    {
        foreach (T[] some in items.Chunk(ConcurrentReads))
        {
            await Task.WhenAll(some.Select(item => read(item, cancellation))).ConfigureAwait(false);
        }
    }

    private async Task<OffsetsBackup?[]> ReadOffsetsAsync(BackupStore backup, ClusterBackup cluster, string topicName)
    {
        if (cluster.Topics.FirstOrDefault(topic => topic.Name == topicName) is not { } topic)
        {
            return [];
        }

        var shards = new OffsetsBackup?[topic.Partitions.Count];
        await ForEachAsync(Enumerable.Range(0, shards.Length), async (i, _) =>
        {
            string name = BackupStore.OffsetsOf(topic.Id, i);
            var versions = await ReadVersionsAsync(backup, name, BackupJson.Default.OffsetsBackup).ConfigureAwait(false);
            shards[i] = SupersededState.Combine([.. versions.Values]);
        }).ConfigureAwait(false);
        return shards;
    }

    private async Task<SchemasBackup?> ReadSchemasAsync(BackupStore backup, ClusterBackup cluster)
    {
        if (cluster.Topics.FirstOrDefault(static topic => topic.Name == InternalTopicSettings.Schemas) is not { } topic)
        {
            return null;
        }

        var versions = await ReadVersionsAsync(backup, BackupStore.SchemasOf(topic.Id), BackupJson.Default.SchemasBackup)
            .ConfigureAwait(false);
        foreach (var (name, schemas) in versions)
        {
            if (FetchedBatches.Check(schemas.Batches, out int valid) is not RecordBatchFault.None and var fault)
            {
                throw backup.Unreadable(name, $"Its batch at byte {valid} is damaged ({fault}). Put an intact copy in its place.");
            }
        }

        return SupersededState.Combine([.. versions.Values]);
    }

    /// <summary>Returns an object and its superseded versions by their names, the newest first.</summary>
    private async Task<OrderedDictionary<string, T>> ReadVersionsAsync<T>(BackupStore backup, string name, JsonTypeInfo<T> type)
        where T : LogBackup
    {
        T? current = await backup.ReadAsync(name, type, cancellation).ConfigureAwait(false);
        var superseded = await ReadAllAsync(backup, BackupStore.SupersededOf(name), type).ConfigureAwait(false);
        var versions = new OrderedDictionary<string, T>(
            superseded.OrderByDescending(static version => (version.Value.WriterEpoch, version.Value.Losses)));
        if (current is not null)
        {
            versions.Insert(0, name, current);
        }

        return versions;
    }

    private async Task<RestoreFacts> WithSegmentsAsync(RestoreFacts facts, IReadOnlyList<SavedPosition> restored, string prefix)
    {
        var tiered = facts.Cluster.Topics.Where(RestorePlanner.IsTiered).ToDictionary(static topic => topic.Id);
        Dictionary<SegmentKey, long> sizes = [];
        SortedSet<string> unknown = new(StringComparer.Ordinal);
        await foreach (ListedObject listed in Store.ListAllAsync(prefix, cancellation).ConfigureAwait(false))
        {
            if (!ObjectKeys.TryParse(listed.Key, out SegmentKey key))
            {
                continue;
            }

            RemotePartition partition = key.Partition;
            if (!tiered.TryGetValue(partition.TopicId, out SavedTopic? topic) || topic.Name != partition.Topic)
            {
                unknown.Add(ObjectKeys.PrefixOf(partition.Topic, partition.TopicId));
            }
            else if (partition.Partition >= topic.Partitions.Count)
            {
                unknown.Add(ObjectKeys.PrefixOf(partition));
            }
            else
            {
                // Each parsed key has its own copy of the name.
                sizes[key with { Partition = partition with { Topic = topic.Name } }] = listed.Size;
            }
        }

        ConcurrentBag<RemoteSegment> complete = [];
        ConcurrentBag<string> damaged = [];
        var manifests = sizes.Keys.Where(static key => key.Suffix == ObjectSuffix.Manifest);
        await ForEachAsync(manifests, async (key, token) =>
        {
            if (await ReadManifestAsync(key, token).ConfigureAwait(false) is not var (segment, logBytes, indexBytes))
            {
                return;
            }

            string? cut = IfShorter(key with { Suffix = ObjectSuffix.Log }, logBytes)
                ?? IfShorter(key with { Suffix = ObjectSuffix.Indexes }, indexBytes);
            if (cut is null)
            {
                complete.Add(segment);
            }
            else
            {
                damaged.Add(cut);
            }
        }).ConfigureAwait(false);

        ConcurrentDictionary<(Guid TopicId, int Partition), StoredPartition> stored = [];
        var partitions = complete.GroupBy(static segment => (segment.Partition.TopicId, segment.Partition.Partition));
        var restoredAt = restored.ToLookup(static position => (position.TopicId, position.Partition));
        await ForEachAsync(partitions, async (partition, token) =>
        {
            RemoteSegment? last = PartitionPlanner.Last(partition, restoredAt[partition.Key].FirstOrDefault());
            last = facts.Point?.CopyBeside(partition.Key, last) is { } copy ? PartitionPlanner.Before(copy, partition) : last;
            stored[partition.Key] = await ReadEndAsync(partition, last, token).ConfigureAwait(false);
        }).ConfigureAwait(false);
        return facts with
        {
            Stored = stored,
            IncompleteSegments = sizes.Keys.DistinctBy(static key => key.SegmentId).Count() - complete.Count - damaged.Count,
            DamagedObjects = [.. damaged.Order(StringComparer.Ordinal)],
            UnknownPrefixes = [.. unknown],
        };

        string? IfShorter(SegmentKey key, long bytes) => sizes.GetValueOrDefault(key, -1) < bytes ? ObjectKeys.Of(key) : null;
    }

    /// <summary>Returns null if the segment has expired since the listing, as in a dry run beside a running cluster.</summary>
    private async Task<Manifest?> ReadManifestAsync(SegmentKey key, CancellationToken token)
    {
        if (_manifests.TryGetValue(key, out Manifest? known))
        {
            return known;
        }

        try
        {
            var (segment, layout) = await segments.ReadManifestAsync(ObjectKeys.Of(key), token).ConfigureAwait(false);
            return _manifests[key] = new Manifest(segment, layout.StoredLogBytes, layout.StoredIndexBytes);
        }
        catch (ObjectStoreException failure) when (failure.Fault == StoreFault.NoSuchObject)
        {
            return null;
        }
    }

    private async Task<StoredPartition> ReadEndAsync(IEnumerable<RemoteSegment> all, RemoteSegment? last, CancellationToken token)
    {
        RemoteSegment[] sorted = [.. all.OrderBy(static segment => (segment.StartOffset, segment.Id))];
        if (last is null)
        {
            // None of them comes back, but only segments in the catalog ever expire.
            return new StoredPartition(sorted, new SegmentEndState(default, default), [], []) { Last = null };
        }

        SegmentEndState state = await segments.ReadEndStateAsync(last, token).ConfigureAwait(false);
        string name = ObjectKeys.Of(last, ObjectSuffix.Indexes);
        List<ProducerStateEntry> producers = [];
        if (!ProducerSnapshotFile.TryRead(state.ProducerSnapshot.Span, producers, out string fault))
        {
            throw Damaged(name, $"its producer snapshot is unusable, because {fault}");
        }

        try
        {
            var epochs = CheckpointFile.ParseEpochs(state.LeaderEpochs.Span, "its epoch index");
            return new StoredPartition(sorted, state, epochs, producers) { Last = last };
        }
        catch (InvalidDataException failure)
        {
            throw Damaged(name, failure.Message.TrimEnd('.'));
        }
    }

    private ObjectStoreException Damaged(string key, string reason) =>
        new(StoreFault.Unreadable,
            $"{key} in {Store.Location} is damaged: {reason}. To restore without that segment, move the object away.");

    private async Task<Dictionary<string, T>> ReadAllAsync<T>(BackupStore backup, string folder, JsonTypeInfo<T> type)
        where T : BackupDocument
    {
        Dictionary<string, T> documents = [];
        await foreach (string key in KeysAsync(backup.KeyOf(folder)).ConfigureAwait(false))
        {
            string name = key[backup.KeyOf("").Length..];
            if (name.EndsWith(".json", StringComparison.Ordinal)
                && await backup.ReadAsync(name, type, cancellation).ConfigureAwait(false) is { } document)
            {
                documents[name] = document;
            }
        }

        return documents;
    }

    private IAsyncEnumerable<string> KeysAsync(string prefix) => Store.ListAllAsync(prefix, cancellation).Select(static listed => listed.Key);

    private sealed record Manifest(RemoteSegment Segment, long LogBytes, long IndexBytes);
}
