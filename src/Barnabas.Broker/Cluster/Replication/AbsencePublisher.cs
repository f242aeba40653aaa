using Barnabas.Broker.Partitions;
using Barnabas.Broker.Publishing;
using Barnabas.Metadata.Images;
using Barnabas.Storage;
using Barnabas.Storage.Management;
using Barnabas.Storage.Records;

namespace Barnabas.Broker.Replication;

/// <summary>
/// Keeps the <see cref="LogManager.Absent"/> brokers in step with the metadata. It surrounds the publisher of the roles: a
/// broker that is back is forgotten before it can be followed, and ends are recorded once new logs exist.
/// Runs on the metadata loop.
/// </summary>
internal sealed class AbsencePublisher(int brokerId, LogManager logs, PartitionTable table, IMetadataPublisher roles)
    : IMetadataPublisher
{
    /// <summary>The epoch in which each broker was last active, or first seen. One that is only starting is not absent.</summary>
    private readonly Dictionary<int, long> _epochs = [];
    private ClusterImage? _before;

    public void OnMetadataChange(MetadataChange change)
    {
        MetadataImage image = change.Image;
        logs.Absent.RemoveReturned((id, epoch) => image.Cluster.Broker(id) is { } broker && broker.Epoch == epoch ? broker.Fenced : null);
        roles.OnMetadataChange(change);
        if (image.Features.UsesZooKeeper)
        {
            return;
        }

        if (AbsentIn(image.Cluster) is { Count: > 0 } absent)
        {
            var replicas = ReferenceEquals(image.Cluster, _before) ? ChangedIn(change.Delta.Topics) : HostedIn(image.Topics);
            var logsWithout = InSyncLogsByMissingBroker(replicas);
            absent.ForEach(broker => logs.Absent.Add(broker.Id, broker.Epoch, logsWithout[broker.Id]));
        }

        _before = image.Cluster;
    }

    private List<BrokerRegistration> AbsentIn(ClusterImage cluster)
    {
        List<BrokerRegistration> absent = [];
        foreach (BrokerRegistration broker in cluster.Brokers.Values.Where(broker => broker.Id != brokerId))
        {
            if (!broker.Fenced || _before is null)
            {
                _epochs[broker.Id] = broker.Epoch;
            }

            if (broker.Fenced && _epochs.GetValueOrDefault(broker.Id, -1) == broker.Epoch)
            {
                absent.Add(broker);
            }
        }

        return absent;
    }

    private IEnumerable<Replica> ChangedIn(TopicsDelta? delta) =>
        delta?.LocalChanges(brokerId) is { } changes
            ? changes.Leaders.Concat(changes.Followers).Select(static one => new Replica(one.Topic, one.TopicId, one.Partition, one.New))
            : [];

    private IEnumerable<Replica> HostedIn(TopicsImage topics) =>
        from hosted in table.Topics
        let topic = topics.Find(hosted.Id)
        from index in hosted.Hosted.Select(static partition => partition.Id.Partition).Concat(hosted.Unopened)
        let state = topic?.Partition(index)
        where state is not null
        select new Replica(hosted.Name, hosted.Id, index, state);

    private ILookup<int, (PartitionLog Log, int LeaderEpoch)> InSyncLogsByMissingBroker(IEnumerable<Replica> replicas)
    {
        var found = from replica in replicas
                    let state = replica.State
                    where state.Leader != PartitionRegistration.NoLeader && state.Isr.Contains(brokerId)
                    from missing in state.Replicas
                    where !state.Isr.Contains(missing)
                    let log = logs.Get(new TopicPartition(replica.Topic, replica.Index))
                    where log is { IsLost: false, Damage.Owed: null } && log.TopicId == replica.TopicId
                    select (Broker: missing, Log: (log, state.LeaderEpoch));
        return found.ToLookup(static one => one.Broker, static one => one.Log);
    }

    private readonly record struct Replica(string Topic, Guid TopicId, int Index, PartitionRegistration State);
}
