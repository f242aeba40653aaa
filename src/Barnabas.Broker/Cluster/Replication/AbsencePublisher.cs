using Barnabas.Broker.Metadata;
using Barnabas.Metadata.Images;
using Barnabas.Storage;

namespace Barnabas.Broker.Replication;

/// <summary>
/// Keeps the <see cref="LogManager.Absent"/> brokers in step with the metadata. It surrounds the publisher of the roles: a
/// broker that is back is forgotten before it can be followed, and ends are recorded once new logs exist.
/// Runs on the metadata loop.
/// </summary>
internal sealed class AbsencePublisher(int brokerId, LogManager logs, IMetadataPublisher roles) : IMetadataPublisher
{
    /// <summary>The epoch in which each broker was last active, or first seen. One that is only starting is not absent.</summary>
    private readonly Dictionary<int, long> _epochs = [];
    private MetadataImage _before = MetadataImage.Empty;

    public void OnMetadataChange(MetadataChange change)
    {
        MetadataImage image = change.Image;
        logs.Absent.RemoveReturned((id, epoch) => image.Cluster.Broker(id) is { } broker && broker.Epoch == epoch ? broker.Fenced : null);
        roles.OnMetadataChange(change);
        if (image.Features.UsesZooKeeper)
        {
            return;
        }

        foreach (BrokerRegistration broker in image.Cluster.Brokers.Values.Where(broker => broker.Id != brokerId))
        {
            if (!broker.Fenced || _before.IsEmpty)
            {
                _epochs[broker.Id] = broker.Epoch;
            }

            if (broker.Fenced && _epochs.GetValueOrDefault(broker.Id, -1) == broker.Epoch)
            {
                logs.Absent.Add(broker.Id, broker.Epoch, InSyncWithout(broker.Id, TopicsToCheck(image)));
            }
        }

        _before = image;
    }

    private IEnumerable<TopicImage> TopicsToCheck(MetadataImage image)
    {
        if (!ReferenceEquals(image.Cluster, _before.Cluster))
        {
            return image.Topics.ById.Values;
        }

        return ReferenceEquals(image.Topics, _before.Topics)
            ? []
            : image.Topics.ById.Values.Where(topic => !ReferenceEquals(topic, _before.Topics.Find(topic.Id)));
    }

    private IEnumerable<(PartitionLog Log, int LeaderEpoch)> InSyncWithout(int absent, IEnumerable<TopicImage> topics) =>
        from topic in topics
        from partition in topic.Partitions.Index()
        let state = partition.Item
        where state.Leader != PartitionRegistration.NoLeader && state.Isr.Contains(brokerId)
        where state.Replicas.Contains(absent) && !state.Isr.Contains(absent)
        let log = logs.Get(new TopicPartition(topic.Name, partition.Index))
        where log is { IsLost: false, Damage.Owed: null } && log.TopicId == topic.Id
        select (log, state.LeaderEpoch);
}
