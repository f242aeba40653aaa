using System.Runtime.InteropServices;
using Barnabas.Metadata.Control.Topics;
using Barnabas.Metadata.Images;

namespace Barnabas.Metadata.Control.Recovery;

/// <summary>
/// The partitions that have several replicas and no leader. Tracks which of them have news that may allow an election, and
/// which logs each broker has yet to report. Owned by the controller's loop.
/// </summary>
internal sealed class WaitingPartitions
{
    private readonly PartitionIndex _index;
    private readonly Dictionary<Guid, OfTopic> _topics = [];
    private readonly Dictionary<int, (long BrokerEpoch, List<WaitingPartition> Partitions)> _unreported = [];
    private readonly HashSet<int> _brokersWithNews = [];
    private int _count;
    private List<WaitingPartition> _withNews = [];
    private (ClusterImage Cluster, ConfigurationsImage Configurations, FeaturesImage Features) _taken =
        (ClusterImage.Empty, ConfigurationsImage.Empty, FeaturesImage.Empty);

    public WaitingPartitions(PartitionIndex index)
    {
        _index = index;
        index.LeaderlessChanged += OnChanged;
    }

    private IEnumerable<WaitingPartition> All => _topics.Values.SelectMany(static topic => topic.Partitions).OfType<WaitingPartition>();

    public bool HasAny(MetadataImage image)
    {
        _index.Follow(image);
        return _count > 0;
    }

    /// <summary>In no particular order.</summary>
    public IEnumerable<WaitingPartition> In(MetadataImage image) => HasAny(image) ? All : [];

    /// <summary>Looks among the partitions of the image that the index has last followed.</summary>
    public WaitingPartition? Find(Guid topicId, int index, int leaderEpoch) =>
        Find(topicId, index) is { } partition && partition.LeaderEpoch == leaderEpoch ? partition : null;

    /// <summary>Forgets all reports and deadlines.</summary>
    public void Restart()
    {
        _unreported.Clear();
        foreach (WaitingPartition old in All.ToArray())
        {
            Remove(old);
            Add(new WaitingPartition(old.TopicId, old.Index, old.LeaderEpoch, old.Replicas));
        }
    }

    /// <summary>Returns the partitions of which the broker has reported no readable log.</summary>
    public List<WaitingPartition> UnreportedBy(MetadataImage image, BrokerRegistration broker)
    {
        _index.Follow(image);
        if (!_unreported.TryGetValue(broker.Id, out var open) || open.BrokerEpoch != broker.Epoch)
        {
            open = (broker.Epoch, [.. On(image, broker.Id).Where(partition => partition.Replicas.Contains(broker.Id))]);
            _unreported[broker.Id] = open;
        }

        open.Partitions.RemoveAll(partition => partition.HasEnded || partition.LogOf(broker) is { IsReadable: true });
        return open.Partitions;
    }

    /// <summary>Makes <see cref="UnreportedBy"/> look again, because a reported log has become unreadable.</summary>
    public void ReopenReportsOf(int brokerId) => _unreported.Remove(brokerId);

    public void AddNews(WaitingPartition partition)
    {
        if (!partition.HasNews)
        {
            partition.HasNews = true;
            _withNews.Add(partition);
        }
    }

    public void AddNewsOfBroker(int brokerId) => _brokersWithNews.Add(brokerId);

    public void AddNewsForAll() => AddNews(All);

    /// <summary>Returns the partitions whose state, brokers, settings or reports have changed since the last call.</summary>
    public List<WaitingPartition> TakeNews(MetadataImage image)
    {
        if (HasAny(image))
        {
            AddNewsOfSettings(image);

            // A preview and the replay of its records make equal registrations.
            var touched = ImageDifference.TouchedKeys(_taken.Cluster.Brokers, image.Cluster.Brokers);
            _brokersWithNews.UnionWith(touched.Where(id => _taken.Cluster.Broker(id) != image.Cluster.Broker(id)));
            foreach (int brokerId in _brokersWithNews)
            {
                AddNews(On(image, brokerId));
            }
        }
        else
        {
            _unreported.Clear();
        }

        _brokersWithNews.Clear();
        _taken = (image.Cluster, image.Configurations, image.Features);
        List<WaitingPartition> taken = _withNews;
        _withNews = [];
        taken.RemoveAll(static partition => partition.HasEnded);
        taken.ForEach(static partition => partition.HasNews = false);
        return taken;
    }

    private void AddNewsOfSettings(MetadataImage image)
    {
        if (!ReferenceEquals(_taken.Features, image.Features))
        {
            AddNewsForAll();
            return;
        }

        foreach (ConfigResource resource in ImageDifference.TouchedResources(_taken.Configurations, image.Configurations))
        {
            if (resource == ConfigResource.ClusterDefault)
            {
                AddNewsForAll();
            }
            else if (resource.Type == ConfigResourceType.Topic && image.Topics.Find(resource.Name) is { } topic
                && _topics.TryGetValue(topic.Id, out OfTopic? ofTopic))
            {
                AddNews(ofTopic.Partitions.OfType<WaitingPartition>());
            }
        }
    }

    private void AddNews(IEnumerable<WaitingPartition> partitions)
    {
        foreach (WaitingPartition partition in partitions)
        {
            AddNews(partition);
        }
    }

    private IEnumerable<WaitingPartition> On(MetadataImage image, int brokerId) =>
        _index.LeaderlessOn(image, brokerId).Select(one => Find(one.Topic.Id, one.Index)).OfType<WaitingPartition>();

    private WaitingPartition? Find(Guid topicId, int index) =>
        _topics.TryGetValue(topicId, out OfTopic? topic) && (uint)index < (uint)topic.Partitions.Count ? topic.Partitions[index] : null;

    private void OnChanged(Guid topicId, int index, PartitionRegistration? partition)
    {
        WaitingPartition? old = Find(topicId, index);
        if (partition is not { Leader: PartitionRegistration.NoLeader, Replicas.Length: > 1 })
        {
            Remove(old);
            return;
        }

        if (old?.LeaderEpoch == partition.LeaderEpoch && old.Replicas.AsSpan().SequenceEqual(partition.Replicas.AsSpan()))
        {
            AddNews(old);
            return;
        }

        var waiting = new WaitingPartition(topicId, index, partition.LeaderEpoch, partition.Replicas);
        if (old?.LeaderEpoch == partition.LeaderEpoch)
        {
            waiting.TakeOver(old);
        }

        Remove(old);
        Add(waiting);
    }

    private void Remove(WaitingPartition? partition)
    {
        if (partition is null)
        {
            return;
        }

        partition.End();
        _count--;
        OfTopic topic = _topics[partition.TopicId];
        topic.Partitions[partition.Index] = null;
        if (--topic.Count == 0)
        {
            _topics.Remove(partition.TopicId);
        }
    }

    private void Add(WaitingPartition partition)
    {
        OfTopic topic = CollectionsMarshal.GetValueRefOrAddDefault(_topics, partition.TopicId, out _) ??= new OfTopic();
        while (topic.Partitions.Count <= partition.Index)
        {
            topic.Partitions.Add(null);
        }

        topic.Partitions[partition.Index] = partition;
        topic.Count++;
        _count++;
        AddNews(partition);
        foreach (int replica in partition.Replicas)
        {
            if (!_unreported.TryGetValue(replica, out var open))
            {
                continue;
            }

            // The list of a broker that nobody asks any more must not grow for ever.
            open.Partitions.Add(partition);
            if (open.Partitions.Count > 2 * _count)
            {
                _unreported.Remove(replica);
            }
        }
    }

    private sealed class OfTopic
    {
        /// <summary>By index. A partition that does not wait is null.</summary>
        public List<WaitingPartition?> Partitions { get; } = [];

        public int Count { get; set; }
    }
}
