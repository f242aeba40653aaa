using Barnabas.Metadata.Images;
using Barnabas.Metadata.Znodes.Formats;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;

namespace Barnabas.Metadata.Znodes;

/// <summary>
/// The UpdateMetadata, StopReplica and LeaderAndIsr requests that take a broker from one <see cref="MetadataUpdate"/> to the next. Immutable.
/// </summary>
/// <param name="broker">The broker that receives the requests.</param>
/// <param name="acknowledged">The last update that it acknowledged; null if it has none from this controller.</param>
/// <param name="next">The update to send.</param>
/// <param name="listenerName">The inter-broker listener.</param>
internal sealed class ControlRequests(BrokerRegistration broker, MetadataUpdate? acknowledged, MetadataUpdate next, string listenerName)
{
    /// <summary>The leader and leader epoch of a partition that is being deleted.</summary>
    private const int DuringDeletion = -2;
    private const sbyte Unspecified = 0, Incremental = 1, Full = 2;

    private readonly TopicsImage _before = acknowledged?.Image.Topics ?? TopicsImage.Empty;
    private readonly bool _haveBrokersChanged = !ImageDifference.HaveSameBrokers(acknowledged?.Image.Cluster, next.Image.Cluster);

    /// <summary>A KRaft controller does not remember deleted topics. Instead, its first requests are marked as full.</summary>
    private sbyte Extent => !next.Controller.IsOfQuorum ? Unspecified : acknowledged is null ? Full : Incremental;

    /// <summary>
    /// Returns the requests in the order in which to send them. Deletions come first, because a name may be in use again. Apache Kafka's followers look up
    /// their leaders in the metadata from UpdateMetadata.
    /// </summary>
    public List<IRequest> Create()
    {
        TopicImage[] removed = [.. ImageDifference.RemovedTopics(_before, next.Image.Topics)];
        TopicImage[] deleted = next.Controller.IsOfQuorum ? removed : [.. next.Deleting.Values.Where(topic => acknowledged?.IsDeleting(topic) != true)];
        Entry[] forgotten = [.. removed.UnionBy(deleted, static topic => topic.Name).SelectMany(AsDeleted)];
        Entry[] changed = [.. ChangesSince(_before)];
        Entry[] stopped = [.. deleted.SelectMany(AsDeleted).Where(IsHosted), .. changed.Where(HasMovedAway)];
        Entry[] hosted = [.. changed.Where(entry => IsHosted(entry) && NeedsRole(entry))];

        // A broker that is shutting down only has to stop leading. If it caught up again, its leaders would wait for it until its session expires.
        bool isLeaving = !next.Controller.IsOfQuorum && next.Image.Cluster.Broker(broker.Id) is { InControlledShutdown: true };
        Entry[] roles = isLeaving ? Array.FindAll(hosted, entry => entry.Old?.Leader == broker.Id) : hosted;

        List<IRequest> requests = [];
        if (forgotten.Length > 0)
        {
            requests.Add(UpdateMetadata(forgotten));
        }

        if (stopped.Length > 0)
        {
            requests.Add(StopReplica(stopped, deletes: true));
        }

        if (_haveBrokersChanged || changed.Length > 0)
        {
            // The offline replicas of any partition may have changed with the brokers.
            requests.Add(UpdateMetadata(_haveBrokersChanged ? ChangesSince(TopicsImage.Empty) : changed));
        }

        if (roles.Length > 0 || Extent == Full)
        {
            requests.Add(LeaderAndIsr(roles));
        }

        if (isLeaving && hosted.Length > 0)
        {
            requests.Add(StopReplica(hosted, deletes: false));
        }

        return requests;
    }

    private static IEnumerable<Entry> AsDeleted(TopicImage topic) =>
        topic.Partitions.Select((partition, index) => new Entry(topic, index, null, partition with { Leader = DuringDeletion, LeaderEpoch = DuringDeletion }));

    private static IEnumerable<IGrouping<(string Name, Guid Id), Entry>> ByTopic(IEnumerable<Entry> entries) => entries.GroupBy(static entry => (entry.Topic.Name, entry.Topic.Id));

    private IEnumerable<Entry> ChangesSince(TopicsImage before) =>
        from topic in ImageDifference.TouchedTopics(before, next.Image.Topics)
        let old = before.Find(topic.Id)
        from index in ImageDifference.ChangedPartitions(old, topic)
        where topic.Partitions[index].PartitionEpoch != TopicZnodes.NoEpoch
        select new Entry(topic, index, old?.Partition(index), topic.Partitions[index]);

    private bool IsHosted(Entry entry) => entry.New.Replicas.Contains(broker.Id);

    private bool WasHosted(Entry entry) => entry.Old is { PartitionEpoch: not TopicZnodes.NoEpoch } old && old.Replicas.Contains(broker.Id);

    private bool NeedsRole(Entry entry) => next.Controller.IsOfQuorum || !WasHosted(entry) || entry.Old!.LeaderEpoch != entry.New.LeaderEpoch;

    /// <summary>An operator may have edited the assignment by hand, so a replica is deleted only if another one leads without it.</summary>
    private bool HasMovedAway(Entry entry) => WasHosted(entry) && !IsHosted(entry) && entry.New.Leader >= 0 && !entry.New.Isr.Contains(broker.Id);

    private UpdateMetadataRequest UpdateMetadata(IEnumerable<Entry> entries) => new()
    {
        ControllerId = next.Controller.NodeId,
        IsKRaftController = next.Controller.IsOfQuorum,
        ControllerEpoch = next.ControllerEpoch,
        BrokerEpoch = broker.Epoch,
        Type = Extent,
        LiveBrokers = [.. next.Image.Cluster.Brokers.Values.Where(static live => !live.Fenced).Select(static live => new UpdateMetadataRequest.UpdateMetadataBroker
        {
            Id = live.Id,
            Rack = live.Rack,
            Endpoints = [.. live.Endpoints.Select(static endpoint => new UpdateMetadataRequest.UpdateMetadataEndpoint
            {
                Listener = endpoint.Name,
                Host = endpoint.Host,
                Port = endpoint.Port,
                SecurityProtocol = endpoint.SecurityProtocol,
            })],
        })],
        TopicStates = [.. ByTopic(entries).Select(topic => new UpdateMetadataRequest.UpdateMetadataTopicState
        {
            TopicName = topic.Key.Name,
            TopicId = topic.Key.Id,
            PartitionStates = [.. topic.Select(Describe)],
        })],
    };

    private UpdateMetadataRequest.UpdateMetadataPartitionState Describe(Entry entry) => new()
    {
        PartitionIndex = entry.Index,
        ControllerEpoch = next.ControllerEpoch,
        Leader = entry.New.Leader,
        LeaderEpoch = entry.New.LeaderEpoch,
        Isr = [.. entry.New.Isr],
        ZkVersion = entry.New.PartitionEpoch,
        Replicas = [.. entry.New.Replicas],
        OfflineReplicas = [.. entry.New.Replicas.Where(id => next.Image.Cluster.Broker(id) is not { Fenced: false } host || !host.IsOnline(entry.New.DirectoryOf(id)))],
    };

    private StopReplicaRequest StopReplica(Entry[] entries, bool deletes) => new()
    {
        ControllerId = next.Controller.NodeId,
        IsKRaftController = next.Controller.IsOfQuorum,
        ControllerEpoch = next.ControllerEpoch,
        BrokerEpoch = broker.Epoch,
        TopicStates = [.. ByTopic(entries).Select(topic => new StopReplicaRequest.StopReplicaTopicState
        {
            TopicName = topic.Key.Name,
            PartitionStates = [.. topic.Select(entry => new StopReplicaRequest.StopReplicaPartitionState
            {
                PartitionIndex = entry.Index,
                LeaderEpoch = entry.New.LeaderEpoch,
                DeletePartition = deletes,
            })],
        })],
    };

    private LeaderAndIsrRequest LeaderAndIsr(Entry[] entries) => new()
    {
        ControllerId = next.Controller.NodeId,
        IsKRaftController = next.Controller.IsOfQuorum,
        ControllerEpoch = next.ControllerEpoch,
        BrokerEpoch = broker.Epoch,
        Type = Extent,
        LiveLeaders =
        [
            .. from id in entries.Select(static entry => entry.New.Leader).Distinct()
               let endpoint = next.Image.Cluster.Broker(id)?.Endpoint(listenerName)
               where endpoint is not null
               select new LeaderAndIsrRequest.LeaderAndIsrLiveLeader { BrokerId = id, HostName = endpoint.Host, Port = endpoint.Port },
        ],
        TopicStates = [.. ByTopic(entries).Select(topic => new LeaderAndIsrRequest.LeaderAndIsrTopicState
        {
            TopicName = topic.Key.Name,
            TopicId = topic.Key.Id,
            PartitionStates = [.. topic.Select(RoleOf)],
        })],
    };

    private LeaderAndIsrRequest.LeaderAndIsrPartitionState RoleOf(Entry entry) => new()
    {
        PartitionIndex = entry.Index,
        ControllerEpoch = next.ControllerEpoch,
        Leader = entry.New.Leader,
        LeaderEpoch = entry.New.LeaderEpoch,
        Isr = [.. entry.New.Isr],
        PartitionEpoch = entry.New.PartitionEpoch,
        Replicas = [.. entry.New.Replicas],
        AddingReplicas = [.. entry.New.AddingReplicas],
        RemovingReplicas = [.. entry.New.RemovingReplicas],
        LeaderRecoveryState = entry.New.LeaderRecoveryState,

        // A broker with a failed disk creates only the logs that cannot be on that disk.
        IsNew = acknowledged is not null && !WasHosted(entry),
    };

    private readonly record struct Entry(TopicImage Topic, int Index, PartitionRegistration? Old, PartitionRegistration New);
}
