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
    private readonly Dictionary<(Guid TopicId, int Index), WaitingPartition> _waiting = [];
    private readonly Dictionary<int, (long BrokerEpoch, List<WaitingPartition> Partitions)> _unreported = [];
    private readonly HashSet<int> _brokersWithNews = [];
    private List<WaitingPartition> _withNews = [];
    private (ClusterImage Cluster, ConfigurationsImage Configurations, FeaturesImage Features) _taken =
        (ClusterImage.Empty, ConfigurationsImage.Empty, FeaturesImage.Empty);

    public WaitingPartitions(PartitionIndex index)
    {
        _index = index;
        index.LeaderlessChanged += OnChanged;
    }

    /// <summary>In no particular order.</summary>
    public IReadOnlyCollection<WaitingPartition> In(MetadataImage image)
    {
        _index.Follow(image);
        return _waiting.Values;
    }

    /// <summary>Looks among the partitions of the image that the index has last followed.</summary>
    public WaitingPartition? Find(Guid topicId, int index, int leaderEpoch) =>
        _waiting.TryGetValue((topicId, index), out WaitingPartition? partition) && partition.LeaderEpoch == leaderEpoch ? partition : null;

    /// <summary>Forgets all reports and deadlines.</summary>
    public void Restart()
    {
        _unreported.Clear();
        foreach (WaitingPartition old in _waiting.Values.ToArray())
        {
            old.End();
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

    public void AddNewsForAll() => AddNews(_waiting.Values);

    /// <summary>Returns the partitions whose state, brokers, settings or reports have changed since the last call.</summary>
    public List<WaitingPartition> TakeNews(MetadataImage image)
    {
        if (In(image).Count > 0)
        {
            AddNewsOfSettings(image);
            _brokersWithNews.UnionWith(ImageDifference.TouchedKeys(_taken.Cluster.Brokers, image.Cluster.Brokers));
            foreach (int brokerId in _brokersWithNews)
            {
                AddNews(On(image, brokerId));
            }
        }
        else
        {
            _waiting.TrimExcess();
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
            else if (resource.Type == ConfigResourceType.Topic && image.Topics.Find(resource.Name) is { } topic)
            {
                AddNews(Among(Enumerable.Range(0, topic.Partitions.Length).Select(index => (topic, index))));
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

    private IEnumerable<WaitingPartition> On(MetadataImage image, int brokerId) => Among(_index.LeaderlessOn(image, brokerId));

    private IEnumerable<WaitingPartition> Among(IEnumerable<(TopicImage Topic, int Index)> partitions) =>
        partitions.Select(one => _waiting.GetValueOrDefault((one.Topic.Id, one.Index))).OfType<WaitingPartition>();

    private void OnChanged(Guid topicId, int index, PartitionRegistration? partition)
    {
        _waiting.TryGetValue((topicId, index), out WaitingPartition? old);
        if (partition is not { Leader: PartitionRegistration.NoLeader, Replicas.Length: > 1 })
        {
            old?.End();
            _waiting.Remove((topicId, index));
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

        old?.End();
        Add(waiting);
    }

    private void Add(WaitingPartition partition)
    {
        _waiting[(partition.TopicId, partition.Index)] = partition;
        AddNews(partition);
        foreach (int replica in partition.Replicas)
        {
            if (!_unreported.TryGetValue(replica, out var open))
            {
                continue;
            }

            // The list of a broker that nobody asks any more must not grow for ever.
            open.Partitions.Add(partition);
            if (open.Partitions.Count > 2 * _waiting.Count)
            {
                _unreported.Remove(replica);
            }
        }
    }
}
