using Barnabas.Metadata.Images;
using Barnabas.Metadata.Records;
using Barnabas.Protocol.Wire;

namespace Barnabas.Metadata.Control.Topics;

/// <summary>Updates leaders and ISRs when brokers and their directories come and go. Stateless: the image is the state.</summary>
internal sealed class PartitionLeadership(ControllerOptions options, PartitionRules rules, PartitionIndex index)
{
    /// <summary>Removes a departing broker from its ISRs and moves leadership of its partitions to other brokers.</summary>
    public void RemoveBroker(MetadataImage image, int brokerId, List<VersionedRecord> records) =>
        Remove(image, brokerId, (_, partition) => partition.Isr.Contains(brokerId), isUnclean: false, records);

    /// <summary>Like <see cref="RemoveBroker"/>, for a broker that is shutting down. A single node keeps its leaderships.</summary>
    public void RemoveStoppingBroker(MetadataImage image, int brokerId, List<VersionedRecord> records)
    {
        bool isSingle = IsSingleNode(image, brokerId);
        Remove(image, brokerId, (_, partition) => partition.Isr.Contains(brokerId) && !(isSingle && LeadsAlone(partition, brokerId)), isUnclean: false, records);
    }

    /// <summary>
    /// Whether the broker and this controller, in one process, are the whole cluster. Nobody can take over from it or look at the metadata while it is down, so
    /// after a clean shutdown it continues in the same leader epochs. Otherwise each restart would add two records per partition to the metadata log.
    /// </summary>
    public bool IsSingleNode(MetadataImage image, int brokerId) =>
        options.IsCombined && brokerId == options.NodeId && !image.Features.UsesZooKeeper
        && image.Cluster.Brokers.Count == 1 && image.Cluster.Controllers.Count <= 1 && options.QuorumNodeIds.Count <= 1;

    public bool LeadsAny(MetadataImage image, int brokerId) => index.LeadsAny(image, brokerId);

    /// <summary>Elects leaders for the broker's leaderless partitions, now that the broker may lead.</summary>
    public void AddBroker(MetadataImage image, int brokerId, List<VersionedRecord> records) => ChangeAll(
        image,
        index.LeaderlessOn(image, brokerId),
        broker => broker == brokerId || image.Cluster.IsActive(broker),
        static _ => { },
        records);

    /// <summary>
    /// Handles a broker that has restarted. After an unclean shutdown its log may lack records that it acknowledged, so it counts neither as in sync nor as
    /// eligible (KIP-966). Nor does a replica whose directory is gone, because it starts over empty. Without eligible replicas, the last in-sync replica stays in
    /// the ISR, but is doubted.
    /// </summary>
    public void RemoveRestartedBroker(MetadataImage image, int brokerId, bool wasCleanShutdown, List<Guid> directories, List<VersionedRecord> records)
    {
        // Only an election makes an epoch jump.
        bool resumes = wasCleanShutdown && IsSingleNode(image, brokerId) && !ClockEpochs.ApplyTo(image);
        Remove(
            image,
            brokerId,
            (topic, partition) => partition.Isr.Contains(brokerId) && !MayLackRecords(partition) && !Keeps(topic, partition),
            isUnclean: false,
            records);
        Remove(
            image,
            brokerId,
            (_, partition) => (partition.Isr.Contains(brokerId) || partition.EligibleLeaderReplicas.Contains(brokerId)) && MayLackRecords(partition),
            isUnclean: true,
            records);

        bool Keeps(TopicImage topic, PartitionRegistration partition) =>
            resumes && LeadsAlone(partition, brokerId) && !IsGone(partition.DirectoryOf(brokerId)) && !MayHaveUploaded(image, topic);

        bool MayLackRecords(PartitionRegistration partition) => !wasCleanShutdown || IsGone(partition.DirectoryOf(brokerId));

        bool IsGone(Guid directory) => directory != KafkaUuid.UnassignedDirectory && directory != KafkaUuid.MigratingDirectory && !directories.Contains(directory);
    }

    /// <summary>Removes a broker's replicas in failed directories from their ISRs, and moves their leadership to other brokers.</summary>
    public void RemoveDirectories(MetadataImage image, int brokerId, IReadOnlyCollection<Guid> directories, List<VersionedRecord> records) => Remove(
        image,
        brokerId,
        (_, partition) => partition.Replicas.IndexOf(brokerId) is var at and >= 0 && directories.Contains(partition.Directories[at]),
        isUnclean: false,
        records);

    private static bool LeadsAlone(PartitionRegistration partition, int brokerId) => partition.Leader == brokerId && partition.Replicas.Length == 1;

    /// <summary>
    /// Only epochs tell a log's records from those in the remote store. If the log was removed or replaced while the node was
    /// down, new records in the old epoch would count as uploaded.
    /// </summary>
    private static bool MayHaveUploaded(MetadataImage image, TopicImage topic)
    {
        var settings = image.Configurations.OfTopic(topic.Name);
        return IsOn("remote.storage.enable") || IsOn("remote.log.delete.on.disable");

        bool IsOn(string key) => bool.TryParse(settings.GetValueOrDefault(key), out bool isOn) && isOn;
    }

    private void Remove(
        MetadataImage image, int brokerId, Func<TopicImage, PartitionRegistration, bool> concerns, bool isUnclean, List<VersionedRecord> records) => ChangeAll(
        image,
        index.On(image, brokerId).Where(one => concerns(one.Topic, one.Topic.Partitions[one.Index])),
        broker => broker != brokerId && image.Cluster.IsActive(broker),
        change =>
        {
            change.Isr = change.Isr.Remove(brokerId);
            change.UncleanShutdownReplica = isUnclean ? brokerId : null;
            if (isUnclean && change.Isr.IsEmpty && !change.ElrEnabled)
            {
                change.DoubtLastInSync();
            }
        },
        records);

    private void ChangeAll(
        MetadataImage image,
        IEnumerable<(TopicImage Topic, int Index)> partitions,
        Func<int, bool> isActive,
        Action<PartitionChange> alter,
        List<VersionedRecord> records)
    {
        foreach (var (topic, id) in partitions)
        {
            PartitionChange change = rules.Change(image, topic, id, isActive);
            alter(change);
            if (change.Build() is { } record)
            {
                records.Add(record);
            }
        }
    }
}
