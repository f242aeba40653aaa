using Barnabas.Broker.Background;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Partitions;
using Barnabas.Coordination.Groups;
using Barnabas.Coordination.Runtime;
using Barnabas.Coordination.ShareState;
using Barnabas.Metadata;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using Barnabas.Storage.Disk;

namespace Barnabas.Broker.Backups;

/// <summary>Sends a request to the coordinator of a partition of an internal topic.</summary>
internal delegate Task<CoordinatorAnswer<List<SavedOffsets>>> AskShard<TShard>(
    int partition, Action<TShard, Decision, PendingReply<List<SavedOffsets>>> request);

/// <summary>
/// Writes this broker's objects of a backup, if they have changed. Each object has one writer, the leader of a partition or the
/// broker that it describes. Each method returns false if its objects may still be out of date. Owned by one task.
/// </summary>
internal sealed class BackupWriter(
    PartitionTable partitions, AskShard<GroupShard> groups, AskShard<ShareStateShard> queues, DiskThreads disk, NodeTasks tasks)
{
    private const int PageBytes = 1024 * 1024;

    /// <summary>A coordinator replies only when its last write is replicated.</summary>
    private static readonly TimeSpan CoordinatorTimeout = TimeSpan.FromSeconds(10);

    /// <summary>For each key, a value that tells which state the object was written from.</summary>
    private readonly Dictionary<string, object> _written = [];

    /// <summary>The key of the last object that was left out of date without an exception. The caller resets it.</summary>
    public string? Skipped { get; set; }

    /// <summary>Makes the next round compare each object with the store, where somebody may have deleted it.</summary>
    public void Forget() => _written.Clear();

    /// <summary>The writer is the leader of the first partition of <c>__remote_log_metadata</c>.</summary>
    public async Task<bool> WriteClusterAsync(
        BackupStore backup, MetadataImage image, BrokerConfiguration settings, BackupConsent consent, string clusterId, int brokerId)
    {
        // The epoch comes from the same image, so a later epoch always goes with later metadata.
        PartitionRegistration? first = image.Topics.Partition(backup.Id, 0);
        if (first?.Leader != brokerId)
        {
            // Without a leader nobody writes it, so no broker may call the backup complete.
            return first is { Leader: not PartitionRegistration.NoLeader };
        }

        bool hasPoints = await consent.IsGivenAsync(backup, first.LeaderEpoch, tasks.Stopping).ConfigureAwait(false);
        var state = (image with { Provenance = MetadataProvenance.Empty }, settings, hasPoints);
        return await IfChangedAsync(backup, BackupStore.Cluster, state, name =>
        {
            var document = BackupContents.OfCluster(image, clusterId, first.LeaderEpoch, settings) with
            {
                Version = hasPoints ? BackupDocument.VersionWithPoints : BackupDocument.FirstVersion,
            };
            return backup.WriteAsync(name, document, BackupJson.Default.ClusterBackup, tasks.Stopping);
        }).ConfigureAwait(false);
    }

    /// <summary>Followers count too, so that a partition whose leader changes is always in some broker's object.</summary>
    public Task<bool> WritePositionsAsync(BackupStore backup, TopicsImage topics, int brokerId, long brokerEpoch)
    {
        SavedPosition[] positions =
        [
            .. from topic in partitions.Topics
               where !TopicName.IsInternal(topic.Name) && topic.Id != backup.Id
               from partition in topic.Hosted
               where partition.HighWatermark > 0
               orderby topic.Id, partition.Id.Partition
               select new SavedPosition(
                   topic.Id, partition.Id.Partition, partition.LeaderEpoch, partition.Log.LogStartOffset, partition.HighWatermark),
        ];
        return IfChangedAsync(backup, BackupStore.PositionsOf(brokerId), new PositionsState(positions), async name =>
        {
            var saved = await backup.ReadIfIntactAsync(name, BackupJson.Default.PositionsBackup, tasks.Stopping).ConfigureAwait(false);
            var document = new PositionsBackup
            {
                WriterEpoch = brokerEpoch,
                Positions = BackupContents.OfPositions(positions, saved?.Positions ?? [], topics, brokerId),
            };
            return await backup.WriteAsync(name, document, BackupJson.Default.PositionsBackup, tasks.Stopping).ConfigureAwait(false);
        });
    }

    /// <summary>Until a broker has completed a backup, the time of the one before its start still counts.</summary>
    public Task<bool> WriteHeartbeatAsync(BackupStore backup, Heartbeat heartbeat) =>
        IfChangedAsync(backup, BackupStore.HeartbeatOf(heartbeat.BrokerId), heartbeat, async name =>
        {
            Heartbeat? saved = heartbeat.BackedUpAtMs < 0
                ? await backup.ReadIfIntactAsync(name, BackupJson.Default.Heartbeat, tasks.Stopping).ConfigureAwait(false)
                : null;
            Heartbeat document = heartbeat with { BackedUpAtMs = (saved ?? heartbeat).BackedUpAtMs };
            return await backup.WriteAsync(name, document, BackupJson.Default.Heartbeat, tasks.Stopping).ConfigureAwait(false);
        });

    public Task<bool> WriteOffsetsAsync(BackupStore backup) => WriteShardsAsync(backup, TopicName.ConsumerOffsets, index =>
        groups(index, static (shard, decision, reply) => decision.Reply(reply, BackupContents.OfOffsets(shard.Offsets, decision.Topics))));

    public Task<bool> WriteQueuesAsync(BackupStore backup) => WriteShardsAsync(backup, TopicName.ShareGroupState, index =>
        queues(index, static (shard, decision, reply) => decision.Reply(reply, BackupContents.OfQueues(shard.States))));

    public Task<bool> WriteSchemasAsync(BackupStore backup, string topic)
    {
        if (Led(topic) is not [({ Id.Partition: 0 } partition, var role), ..])
        {
            return Task.FromResult(true);
        }

        // A new leader does not know at once which records are committed, and would write fewer than its predecessor.
        long end = partition.HighWatermark;
        if (end < partition.Log.OffsetForLeaderEpoch(role.LeaderEpoch - 1).EndOffset)
        {
            return Task.FromResult(false);
        }

        return IfChangedAsync(backup, BackupStore.SchemasOf(partition.TopicId), (role.LeaderEpoch, end), async name =>
        {
            if (await disk.Run(() => ReadBatches(partition, end)).ConfigureAwait(false) is not { } batches
                || LeaderLog.Of(partition, role, end) is not { } log)
            {
                return false;
            }

            var document = new SchemasBackup { WriterEpoch = role.LeaderEpoch, Batches = batches };
            return await backup.WriteAsync(name, document, log, BackupJson.Default.SchemasBackup, tasks.Stopping).ConfigureAwait(false);
        });
    }

    /// <summary>Returns null if the log cannot be read, which it has reported itself.</summary>
    private static byte[]? ReadBatches(Partition partition, long end)
    {
        using var batches = new MemoryStream();
        long offset = partition.Log.LogStartOffset;
        while (offset < end)
        {
            var (error, memory, length) = partition.Log.ReadToMemory(offset, PageBytes, minOneMessage: true, end);
            using (memory)
            {
                if (error != ErrorCode.None)
                {
                    return null;
                }

                if (memory is null || length == 0)
                {
                    // Compaction has removed the rest.
                    break;
                }

                ReadOnlySpan<byte> page = memory.Memory.Span[..length];
                batches.Write(page);
                foreach (RecordBatchHeader batch in new RecordBatchEnumerator(page))
                {
                    offset = batch.LastOffset + 1;
                }
            }
        }

        return batches.ToArray();
    }

    private (Partition Partition, PartitionRole Role)[] Led(string topic) =>
    [
        .. from partition in partitions.FindTopic(topic, Guid.Empty)?.Hosted ?? []
           let role = partition.Role
           where role.IsLeader
           select (partition, role),
    ];

    private async Task<bool> WriteShardsAsync(
        BackupStore backup, string topic, Func<int, Task<CoordinatorAnswer<List<SavedOffsets>>>> ask)
    {
        bool isComplete = true;
        foreach (var (partition, role) in Led(topic))
        {
            string name = BackupStore.OffsetsOf(partition.TopicId, partition.Id.Partition);
            isComplete &= await IfChangedAsync(backup, name, (role.LeaderEpoch, partition.HighWatermark), async _ =>
            {
                if (await OffsetsAsync(ask(partition.Id.Partition)).ConfigureAwait(false) is not { } offsets
                    || LeaderLog.Of(partition, role, partition.HighWatermark) is not { } log)
                {
                    return false;
                }

                var document = new OffsetsBackup { WriterEpoch = role.LeaderEpoch, Groups = offsets };
                return await backup.WriteAsync(name, document, log, BackupJson.Default.OffsetsBackup, tasks.Stopping).ConfigureAwait(false);
            }).ConfigureAwait(false);
        }

        return isComplete;
    }

    /// <summary>Returns null if the coordinator is loading, has moved, or cannot commit.</summary>
    private async Task<List<SavedOffsets>?> OffsetsAsync(Task<CoordinatorAnswer<List<SavedOffsets>>> asked)
    {
        Task answered = asked.WaitAsync(CoordinatorTimeout, tasks.Time, tasks.Stopping);
        await answered.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        // Encoding must not run on the coordinator's thread.
        await tasks.Threads.Yield().ConfigureAwait(false);
        tasks.Stopping.ThrowIfCancellationRequested();
        return asked.IsCompleted ? (await asked.ConfigureAwait(false)).Response : null;
    }

    private async Task<bool> IfChangedAsync(BackupStore backup, string name, object state, Func<string, Task<bool>> write)
    {
        string key = backup.KeyOf(name);
        if (state.Equals(_written.GetValueOrDefault(key)))
        {
            return true;
        }

        // A write that fails may still have taken effect.
        _written.Remove(key);
        if (!await write(name).ConfigureAwait(false))
        {
            Skipped = key;
            return false;
        }

        _written[key] = state;
        return true;
    }

    private sealed record PositionsState(SavedPosition[] Positions)
    {
        public bool Equals(PositionsState? other) => other is not null && Positions.SequenceEqual(other.Positions);

        public override int GetHashCode() => Positions.Length;
    }
}
