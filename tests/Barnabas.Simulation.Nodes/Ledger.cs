using System.IO.Hashing;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Barnabas.Metadata.Features;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Records;
using Barnabas.Protocol.MetadataRecords;
using Barnabas.Simulation.Nodes.Records;
using Barnabas.Simulation.Nodes.ZooKeeperMode;

namespace Barnabas.Simulation.Nodes;

/// <summary>What the nodes have promised: to the client, and to each other.</summary>
internal sealed class Ledger(World world, MetadataHome home, IReadOnlyList<TopicPlan> topics)
{
    private readonly Dictionary<long, (ulong Hash, string Node)> _images = [];
    private readonly Dictionary<string, long> _appeared = [];
    private readonly List<string> _acknowledged = [];
    private readonly Dictionary<(string Topic, int Partition, Guid TopicId), PartitionHistory> _histories = [];
    private readonly HashSet<(string Partition, int Broker)> _movedAway = [];
    private readonly PartitionLedger _partitions = new(world);
    private readonly SortedDictionary<string, MetadataImage> _latest = new(StringComparer.Ordinal);

    /// <summary>Images share the topics that have not changed, so each is hashed once.</summary>
    private readonly ConditionalWeakTable<TopicImage, object> _topicHashes = [];

    /// <summary>Whether a KRaft controller has taken over from ZooKeeper.</summary>
    public bool HasMigrated { get; private set; }

    /// <summary>Gets each change that a node publishes, with the name of the node.</summary>
    public Action<string, MetadataChange>? Observer { get; init; }

    public int Acknowledged => _acknowledged.Count;

    /// <summary>The topics that get records.</summary>
    public IReadOnlyList<TopicPlan> Topics => topics;

    public PartitionHistory HistoryOf(TopicPlan topic, int partition, Guid topicId) =>
        CollectionsMarshal.GetValueRefOrAddDefault(_histories, (topic.Name, partition, topicId), out _) ??= new(topic);

    /// <summary>A node has answered that a topic exists now.</summary>
    public void OnAcknowledged(string topic)
    {
        _acknowledged.Add(topic);

        // While a quorum takes over from ZooKeeper, brokers publish nothing. Such a run looks for its topics at the end.
        if (home != MetadataHome.Migration && !_appeared.ContainsKey(topic))
        {
            world.Fail($"Topic {topic} was acknowledged, but no node has published it.");
        }
    }

    /// <summary>A node has published metadata.</summary>
    public void OnImage(string node, MetadataImage image)
    {
        long offset = image.Provenance.LastOffset;
        ulong hash = HashOf(image);
        _latest[node] = image;
        if (!_images.TryAdd(offset, (hash, node)) && _images[offset].Hash != hash)
        {
            world.Fail($"The metadata up to offset {offset} is not the same on {node} and {_images[offset].Node}.");
        }

        foreach (string topic in image.Topics.ByName.Keys)
        {
            _appeared[topic] = Math.Min(offset, _appeared.GetValueOrDefault(topic, long.MaxValue));
        }

        foreach (string topic in _acknowledged)
        {
            if (_appeared[topic] <= offset && !image.Topics.ByName.ContainsKey(topic))
            {
                world.Fail($"{node} has lost topic {topic}, which was acknowledged.");
            }
        }
    }

    /// <summary>A node of a cluster that began on ZooKeeper has published metadata.</summary>
    public void OnChange(string node, MetadataChange change)
    {
        _partitions.OnChange(node, change);
        _latest[node] = change.Image;
        HasMigrated |= change.Image.Features.ZkMigrationState == 1;
        foreach (TopicDelta topic in change.Delta.Topics?.ChangedTopics.Values ?? [])
        {
            _appeared.TryAdd(topic.Name, 0);
        }
    }

    public void NoteMoves(MetadataChange change) => _movedAway.UnionWith(
        from topic in change.Delta.Topics?.ChangedTopics.Values ?? []
        from partition in topic.PartitionChanges
        let before = topic.Image?.Partition(partition.Key)
        from broker in before?.Replicas ?? []
        where !partition.Value.Replicas.Contains(broker) || IsStartedEmpty(before, partition.Value, broker)
        select ($"{topic.Name}-{partition.Key}", broker));

    /// <summary>Whether a partition was ever moved away from a broker, or the operator has given up its log there.</summary>
    public bool HasLeft(string partition, int broker) => _movedAway.Contains((partition, broker));

    /// <summary>Returns the newest state of a partition that any node has published.</summary>
    public PartitionRegistration? Find(string topic, int partition) =>
        _latest.Values.Select(image => image.Topics.Partition(topic, partition)).MaxBy(static found => found?.PartitionEpoch);

    /// <summary>Returns an acknowledged topic that a node lacks or that has a replica out of sync; null if there is none.</summary>
    public string? FindUnsettled() => _acknowledged.Concat(topics.Select(static topic => topic.Name)).FirstOrDefault(name => _latest.Values.Any(
        image => image.Topics.Find(name)?.Partitions.All(static partition => partition.Leader >= 0 && partition.Isr.Length == partition.Replicas.Length) != true));

    /// <summary>An unclean election changes the directory of a replica only if all replicas have lost theirs.</summary>
    private static bool IsStartedEmpty(PartitionRegistration before, PartitionRegistration after, int broker) =>
        after.LeaderRecoveryState == PartitionRegistration.Recovering && after.Leader == broker && before.Leader != broker
        && after.DirectoryOf(broker) != before.DirectoryOf(broker);

    private ulong HashOf(MetadataImage image)
    {
        ulong hash = HashOf(ImageWriter.Write(image with { Topics = TopicsImage.Empty }));
        foreach (TopicImage topic in image.Topics.ById.Values)
        {
            hash ^= (ulong)_topicHashes.GetValue(topic, topic => HashOf(RecordsOf(topic, image.Features.MetadataVersion)));
        }

        return hash;
    }

    private static IEnumerable<VersionedRecord> RecordsOf(TopicImage topic, MetadataVersion version) => topic.Partitions
        .Select((partition, index) => new VersionedRecord(partition.ToRecord(topic.Id, index, version), version.PartitionRecordVersion))
        .Prepend(new(new TopicRecord { Name = topic.Name, TopicId = topic.Id }, 0));

    private static ulong HashOf(IEnumerable<VersionedRecord> records)
    {
        var hash = new XxHash3();
        foreach (VersionedRecord record in records)
        {
            hash.Append(MetadataRecordCodec.Encode(record));
        }

        return hash.GetCurrentHashAsUInt64();
    }
}
