using Barnabas.Broker.Background;
using Barnabas.Metadata.Images;
using Barnabas.Storage.Tiering.Catalog;

namespace Barnabas.Broker.RemoteLogs;

/// <summary>This broker's copy of <c>__remote_log_metadata</c>, which fills the <see cref="RemoteCatalog"/>. Thread-safe.</summary>
internal sealed class RemoteMetadata
{
    private readonly RemoteMetadataPartition[] _partitions;
    private readonly Func<MetadataImage> _image;

    public RemoteMetadata(int partitions, int brokerId, RemoteCatalog catalog, Func<MetadataImage> image, TieringProblems problems, NodeTasks tasks)
    {
        _image = image;
        BrokerId = brokerId;
        _partitions = [.. Enumerable.Range(0, partitions).Select(index => new RemoteMetadataPartition(this, index, catalog, problems, tasks))];
        catalog.IsLoaded = (topicId, partition) => Of(topicId, partition).IsLoaded;
    }

    public int BrokerId { get; }

    public IReadOnlyList<RemoteMetadataPartition> Partitions => _partitions;

    /// <summary>Null until the topic is created.</summary>
    public TopicImage? Image => _image().Topics.Find(RemoteMetadataRecords.Topic);

    /// <summary>Set before the node starts. It needs the replicas of this broker, which in turn need this class.</summary>
    public IRemoteMetadataTopic? Topic { get; set; }

    public RemoteMetadataPartition Of(RemotePartition partition) => Of(partition.TopicId, partition.Partition);

    private RemoteMetadataPartition Of(Guid topicId, int partition) =>
        _partitions[RemoteMetadataRecords.PartitionOf(topicId, partition, _partitions.Length)];
}
