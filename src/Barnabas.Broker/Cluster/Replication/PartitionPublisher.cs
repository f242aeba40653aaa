using System.Collections.Immutable;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.LogDirs;
using Barnabas.Broker.Metadata;
using Barnabas.Broker.Partitions;
using Barnabas.Broker.Publishing;
using Barnabas.Metadata.Images;
using Barnabas.Storage;
using Barnabas.Storage.Context;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Management;
using Barnabas.Storage.Records;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Replication;

/// <summary>
/// Applies metadata changes to the replicas of this broker: creates and deletes logs, leads and follows, and passes on topic configuration. Runs on the metadata
/// loop, after <see cref="CurrentConfiguration"/>. The only writer of the <see cref="PartitionTable"/>.
/// </summary>
internal sealed partial class PartitionPublisher(
    ReplicationContext context,
    PartitionTable table,
    WithdrawnReplicas withdrawn,
    LogManager logs,
    ReplicaHomes homes,
    ForeignLogs foreign,
    StalledReplicas stalled,
    IDisk disk,
    ReplicaFetchers fetchers,
    StoreCatchUps catchUps,
    CurrentConfiguration configuration,
    RetainedLogs? retained,
    ILogger logger) : IMetadataPublisher
{
    /// <summary>The ids of the tiered topics whose replicas are offline, because this broker has no store.</summary>
    private readonly HashSet<Guid> _tiered = [];

    /// <summary>The replicas of the first metadata that have not been opened yet, and so have not been checked for lost records.</summary>
    private readonly HashSet<(Guid TopicId, int Partition)> _unchecked = [];

    private readonly HashSet<TopicPartition> _reportedMissing = [];
    private readonly StrayLogs _strays = new(context, logs, disk, retained);
    private volatile ImmutableSortedDictionary<(Guid TopicId, int Partition), string> _waiting = ImmutableSortedDictionary<(Guid, int), string>.Empty;
    private volatile bool _wasUnverified;
    private volatile int _appliedPauses;
    private bool _hasMetadata;

    /// <summary>
    /// Partitions whose log could not be created, for example because the disk is full, each with its last error. They stay offline until they are
    /// published again (<see cref="ControllerLoop.PublishAgainAsync"/>). Readable from any thread.
    /// </summary>
    public IReadOnlyDictionary<(Guid TopicId, int Partition), string> Waiting => _waiting;

    public required ReplacedDisks Replaced { get; init; }

    /// <inheritdoc cref="INodeMetadata.VerifiedTopics"/>
    public required Func<TopicsImage> VerifiedTopics { get; init; }

    /// <summary>Whether a log waits to be deleted or reconfigured at the next change of the metadata. Readable from any thread.</summary>
    public bool HasDueWork => stalled.HasDueDeletions || _wasUnverified != configuration.IsMetadataUnverified || _appliedPauses != PauseRevision;

    private int PauseRevision => configuration.PauseRevision?.Invoke() ?? 0;

    public void OnMetadataChange(MetadataChange change)
    {
        if (!_hasMetadata)
        {
            foreign.Adopt(change.Image);
            _strays.SetAsideAll(change.Image.Topics, logs.IsCleanupPaused ? TopicsImage.Empty : VerifiedTopics());
            logs.RestoreHighWatermarks();
        }

        if (stalled.HasDueDeletions)
        {
            stalled.CatchUp();
        }

        if (change.Delta.Topics is { } topics)
        {
            Apply(topics.LocalChanges(context.BrokerId), change.Image);
            retained?.ForgetOutdatedOrders(change.Image.Topics);
        }

        bool isUnverified = configuration.IsMetadataUnverified;
        int pauses = PauseRevision;
        if (isUnverified != _wasUnverified || pauses != _appliedPauses)
        {
            Reconfigure(table.Topics, change.Image);
            _wasUnverified = isUnverified;
            _appliedPauses = pauses;
        }

        if (change.Delta.Configurations is { } changed)
        {
            Reconfigure(changed.ReconfiguresBrokers ? table.Topics : HostedAmong(changed.ChangedResources), change.Image);
            fetchers.Resize(configuration.Value.NumReplicaFetchers, change.Image.Cluster);
        }

        if (change.Delta.Cluster is not null || change.Delta.Topics is not null)
        {
            fetchers.UpdateConnections(change.Image.Cluster);
        }

        // The controller knows of the losses now. Finding them again would make every later restart unclean.
        logs.Checkpoints.PendingLosses = [];
        if (!_hasMetadata)
        {
            Replaced.Forget();
        }

        _hasMetadata = true;
    }

    /// <summary>Applies the changes grouped by topic, because the table copies a topic, which may have ten thousand partitions, on each change.</summary>
    private void Apply(LocalReplicaChanges changes, MetadataImage image)
    {
        if (changes.Removed.Any() || changes.Leaders.Any() || changes.Followers.Any())
        {
            stalled.CatchUp();
        }

        foreach (var removed in changes.Removed.GroupBy(static replica => replica.TopicId))
        {
            Unhost(removed.Key, [.. removed.Select(static replica => replica.Partition)], isDeleted: image.Topics.Find(removed.Key) is null);
            if (table.FindTopic("", removed.Key) is null)
            {
                _tiered.Remove(removed.Key);
            }

            foreach (var replica in removed)
            {
                var id = new TopicPartition(replica.Topic, replica.Partition);
                _waiting = _waiting.Remove((replica.TopicId, replica.Partition));
                _unchecked.Remove((replica.TopicId, replica.Partition));
                _strays.EndAdmission(replica.TopicId, replica.Partition);
                withdrawn.RemoveTiered(id);

                PartitionRegistration? state = image.Topics.Partition(replica.TopicId, replica.Partition);
                bool mayBeLastCopy = _strays.MayBeLastCopy(logs.Get(id), state);

                // If a change is applied a second time, the log may belong to a new topic of the same name by now.
                if ((retained?.TakeOrder(id, image) != false || mayBeLastCopy) && !IsOfAnotherTopic(logs.Get(id), replica.TopicId))
                {
                    if (!mayBeLastCopy)
                    {
                        stalled.Delete(id);
                    }
                    else if (logs.Get(id) is { Activity.IsStalled: false } log)
                    {
                        // A log on a stalled disk is set aside at the next start.
                        _strays.SetAsideRemoved(log, state);
                    }
                }
            }
        }

        foreach (var hosted in changes.Followers.Concat(changes.Leaders).GroupBy(static replica => replica.TopicId))
        {
            Host([.. hosted], image);
        }
    }

    private bool LacksStoreFor(TopicConfiguration topic) => topic.IsTiered && context.Tier is null;

    private static bool IsOfAnotherTopic(PartitionLog? log, Guid topicId) => log is not null && log.TopicId != Guid.Empty && log.TopicId != topicId;

    private void Unhost(Guid topicId, int[] indexes, bool isDeleted)
    {
        foreach (var partition in table.Remove(topicId, indexes))
        {
            fetchers.Unfollow(partition);
            catchUps.Forget(partition);
            partition.OnRemoved(isDeleted);
        }
    }

    /// <summary>Gives the replicas of one topic their roles, and opens their logs if necessary.</summary>
    private void Host(LocalReplicaChanges.ChangedReplica[] replicas, MetadataImage image)
    {
        var (name, topicId) = (replicas[0].Topic, replicas[0].TopicId);
        var topic = configuration.ForReplicas(name, image);
        if (!_hasMetadata)
        {
            _unchecked.UnionWith(replicas.Select(static replica => (replica.TopicId, replica.Partition)));
        }

        if (LacksStoreFor(topic))
        {
            Refuse(name, topicId, replicas);
            return;
        }

        var opened = new List<Partition>();
        var offline = new List<int>();
        foreach (var replica in replicas)
        {
            var known = table.FindTopic(name, topicId)?.Find(replica.Partition);
            logs.Moving.Unreported.OnAssigned(new(name, replica.Partition), replica.New.DirectoryOf(context.BrokerId));
            try
            {
                if (known?.LeaderEpoch != replica.New.LeaderEpoch && logs.Get(new(name, replica.Partition)) is { } log)
                {
                    stalled.Check(log);
                }

                if (known is not null && (StartsOver(known, replica) || MayMissTombstones(known, replica)))
                {
                    Unhost(topicId, [replica.Partition], isDeleted: false);
                    known = null;
                }

                if (known is not null)
                {
                    homes.Note(known.Log, replica.New, isCreated: false);
                    Assign(known, replica.New, image);
                }
                else if (Open(replica, topic, image.Topics) is { } partition)
                {
                    Assign(partition, replica.New, image);
                    opened.Add(partition);
                }
                else
                {
                    offline.Add(replica.Partition);
                    if (!logs.WentOffline(new(name, replica.Partition), topicId))
                    {
                        continue;
                    }
                }

                _waiting = _waiting.Remove((topicId, replica.Partition));
            }
            catch (Exception failure)
            {
                // It must not keep its old role, and the other replicas must get their new ones.
                Unhost(topicId, [replica.Partition], isDeleted: false);
                offline.Add(replica.Partition);
                if (_waiting.GetValueOrDefault((topicId, replica.Partition)) != failure.Message)
                {
                    LogPartitionOffline(failure, new(name, replica.Partition));
                }

                _waiting = _waiting.SetItem((topicId, replica.Partition), failure.Message);
            }
        }

        if (opened.Count + offline.Count > 0)
        {
            table.Put(name, topicId, opened, offline);
        }
    }

    /// <summary>
    /// Keeps replicas of a tiered topic offline, and their logs as they are. A local log lacks the older records. As a leader, this broker would announce a
    /// later log start offset, and the next leader that has the store would delete the remote segments below it.
    /// </summary>
    private void Refuse(string topic, Guid topicId, LocalReplicaChanges.ChangedReplica[] replicas)
    {
        int[] indexes = [.. replicas.Select(static replica => replica.Partition)];
        Unhost(topicId, indexes, isDeleted: false);
        table.Put(topic, topicId, [], indexes);
        foreach (var replica in replicas)
        {
            var id = new TopicPartition(topic, replica.Partition);
            _waiting = _waiting.Remove((topicId, replica.Partition));
            if (replica.New.Replicas.Length > 1)
            {
                withdrawn.AddTiered(id);
            }
            else
            {
                withdrawn.RemoveTiered(id);
            }

            if (logs.Get(id) is { } log)
            {
                RetainedLogs.Freeze(log);
            }
        }

        if (_tiered.Add(topicId))
        {
            LogTiered(topic);
        }
    }

    private void Assign(Partition partition, PartitionRegistration assigned, MetadataImage image)
    {
        partition.Repair.OnAssigned(assigned);
        if (partition.Log.IsFailed)
        {
            // It stays in the table, so that no empty log takes its place.
            fetchers.Unfollow(partition);
            partition.OnRemoved(isDeleted: false);
        }
        else if (assigned.Leader == context.BrokerId)
        {
            fetchers.Unfollow(partition);
            if (partition.Repair.MustNotLead)
            {
                partition.Decline(assigned);
            }
            else if (catchUps.MayLead(partition, assigned))
            {
                partition.Lead(assigned);
            }
        }
        else if (!assigned.Isr.Contains(context.BrokerId) && IsShuttingDown(image))
        {
            // It cannot join the ISR again, and its fetches would only slow the new leaders down while they take over.
            fetchers.Unfollow(partition);
            partition.Follow(assigned);
        }
        else if (partition.Follow(assigned))
        {
            fetchers.Follow(partition, image.Cluster);
        }

        // A replica that waits for the store knows no leader.
        if (partition.Role.LeaderId != PartitionRegistration.NoLeader && assigned.Isr.Contains(context.BrokerId) && !partition.Repair.MustNotLead)
        {
            partition.Log.NoteLost(false);
        }
    }

    /// <summary>In KRaft mode, a controlled shutdown is never taken back.</summary>
    private bool IsShuttingDown(MetadataImage image) => !image.Features.UsesZooKeeper && image.Cluster.Broker(context.BrokerId) is { InControlledShutdown: true };

    /// <summary>Opens the log of a partition. Returns null if it is not available: the partition is then offline, and clients get an error for it.</summary>
    /// <exception cref="IOException">The disk has failed or is full, or another topic has the directory.</exception>
    private Partition? Open(LocalReplicaChanges.ChangedReplica replica, TopicConfiguration topic, TopicsImage topics)
    {
        var id = new TopicPartition(replica.Topic, replica.Partition);
        if (logs.Get(id) is { } earlier && IsOfAnotherTopic(earlier, replica.TopicId))
        {
            // An earlier release let topics whose names differ only in case share a directory. Such a directory is not a stray.
            if (topics.Find(earlier.TopicId) is { } owner && owner.Name.Equals(id.Topic, StringComparison.OrdinalIgnoreCase))
            {
                throw new IOException(
                    $"{earlier.DirectoryPath} holds the records of topic {owner.Name}. Stop the broker, and rename it to {owner.Name}-{id.Partition}.");
            }

            if (!_strays.TrySetAside(earlier))
            {
                return null;
            }
        }

        var directory = homes.DirectoryOf(id, replica.New);

        // While the cleanup is paused, the metadata may have lost a move, and another broker may have the records.
        if (homes.MustWait(id, replica.New, IsNew(replica), Replaced.AreConfirmed && !logs.IsCleanupPaused))
        {
            return null;
        }

        bool isNew = logs.Get(id) is null;
        if (isNew)
        {
            _strays.RequireNone(replica);
            ReportIfMissing(id, replica.TopicId);
        }

        if (topic.Log.IsCompacted && logs.Get(id) is { LogEndOffset: > 0 } old && TombstoneHolds.MayBeOutdated(context.BrokerId, replica.New))
        {
            _strays.RemoveOutdated(old, replica.New);
        }

        directory = stalled.DirectoryFor(id, directory);
        bool isCreated = logs.Get(id) is null;
        var opened = logs.GetOrCreate(id, replica.TopicId, topic.Log, directory);
        homes.Note(opened, replica.New, isCreated);
        _strays.EndAdmission(replica.TopicId, replica.Partition);
        if (isNew && topic.IsTiered && replica.New is { LeaderEpoch: > 0, PartitionEpoch: > 0 })
        {
            opened.NoteLost(true);
        }

        var partition = new Partition(id, replica.TopicId, opened, opened.HighWatermark, context)
        {
            SchemaRules = topic.SchemaRules,
            ReplicatesBeforeAck = topic.ReplicatesBeforeAck,
        };
        partition.Configure(topic.Log, topic.MinInSyncReplicas);
        if (_unchecked.Remove((replica.TopicId, replica.Partition)))
        {
            CheckForLoss(partition);
        }

        return partition;
    }

    /// <summary>Called before the log is created, because a full disk may prevent that until the broker restarts.</summary>
    private void ReportIfMissing(TopicPartition id, Guid topicId)
    {
        if (_unchecked.Contains((topicId, id.Partition)) && logs.Missing.TryGetValue(id, out long reached) && _reportedMissing.Add(id))
        {
            context.Report(new LogEvent.Missing(id, reached));
        }
    }

    private void CheckForLoss(Partition partition)
    {
        if (logs.Missing.ContainsKey(partition.Id) || partition.Log.WasDamaged)
        {
            partition.Repair.OnLoss();
        }
        else if (retained is not null && logs.LacksCommitted(partition.Log))
        {
            // ZooKeeper keeps no record of the crash, and the next checkpoint will have the lower offset.
            partition.Log.NoteLost(true);
        }
    }

    private bool MayMissTombstones(Partition known, LocalReplicaChanges.ChangedReplica replica) =>
        known.LeaderEpoch != replica.New.LeaderEpoch
        && known.Log is { IsFailed: false, Config.IsCompacted: true, LogEndOffset: > 0 }
        && TombstoneHolds.MayBeOutdated(context.BrokerId, replica.New, replica.Old);

    /// <summary>Whether an operator's unclean election has given up the log in a failed directory, and has moved the replica to one that is online.</summary>
    private bool StartsOver(Partition known, LocalReplicaChanges.ChangedReplica replica) =>
        known.Log.IsFailed && replica is { Old.Leader: PartitionRegistration.NoLeader, New.LeaderRecoveryState: PartitionRegistration.Recovering }
        && replica.New.Leader == context.BrokerId && replica.Old.DirectoryOf(context.BrokerId) == logs.DirectoryOf(known.Log).Meta?.DirectoryId
        && replica.Old.DirectoryOf(context.BrokerId) != replica.New.DirectoryOf(context.BrokerId)
        && homes.DirectoryOf(known.Id, replica.New) is not null;

    /// <summary>Whether this broker has had no log of a replica yet.</summary>
    private bool IsNew(LocalReplicaChanges.ChangedReplica replica)
    {
        // A replica also waits for a log that it has, if the log's disk hangs.
        bool awaitsCreation = _waiting.ContainsKey((replica.TopicId, replica.Partition))
            && !logs.WentOffline(new(replica.Topic, replica.Partition), replica.TopicId);
        return awaitsCreation || (_hasMetadata && replica.Old?.Replicas.Contains(context.BrokerId) != true);
    }

    /// <summary>In a fixed order, for the simulations.</summary>
    private IEnumerable<HostedTopic> HostedAmong(IEnumerable<ConfigResource> resources) => resources
        .Where(static resource => resource.Type == ConfigResourceType.Topic)
        .Select(resource => table.FindTopic(resource.Name, Guid.Empty))
        .OfType<HostedTopic>()
        .OrderBy(static topic => topic.Id);

    private void Reconfigure(IEnumerable<HostedTopic> topics, MetadataImage image)
    {
        foreach (var topic in topics)
        {
            var settings = configuration.ForReplicas(topic.Name, image);
            if (LacksStoreFor(settings) != _tiered.Contains(topic.Id))
            {
                _tiered.Remove(topic.Id);
                var partitions = Enumerable.Range(0, image.Topics.Find(topic.Id)!.Partitions.Length).Select(index => (topic.Id, index));
                foreach (var (_, index) in partitions)
                {
                    withdrawn.RemoveTiered(new(topic.Name, index));
                }

                Apply(WholeImage.Repeat(image, [.. partitions]).Delta.Topics!.LocalChanges(context.BrokerId), image);
                continue;
            }

            foreach (var partition in topic.Hosted)
            {
                partition.SchemaRules = settings.SchemaRules;
                partition.ReplicatesBeforeAck = settings.ReplicatesBeforeAck;
                partition.Configure(settings.Log, settings.MinInSyncReplicas);
            }
        }
    }

    [LoggerMessage(
        Level = LogLevel.Error,
        Message = "Topic {Topic} uses tiered storage (remote.storage.enable=true), but this broker has no store, so its replicas here are offline and their "
            + "files are left as they are. Set barnabas.remote.storage.url and restart, or give up the topic's remote records with "
            + "remote.storage.enable=false and remote.log.delete.on.disable=true")]
    private partial void LogTiered(string topic);

    [LoggerMessage(Level = LogLevel.Error, Message = "The log of {Partition} cannot be opened: the partition is offline, and the broker retries every second")]
    private partial void LogPartitionOffline(Exception failure, TopicPartition partition);
}
