using System.Collections.Immutable;
using System.Runtime.InteropServices;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Records;

namespace Barnabas.Metadata.Control.Topics;

/// <summary>
/// Finds the partitions of a broker, and those without a leader or without their preferred one, so that an event costs what
/// it concerns. Every query names its image, and is right for any image. The step to a replayed or previewed image costs what
/// has changed; the step to any other compares all topics. Results are sorted by topic name and index, and must be read before
/// the next query of another image. Owned by the controller's loop.
/// </summary>
internal sealed class PartitionIndex
{
    private readonly List<TopicImage?> _topics = [];
    private readonly Dictionary<Guid, int> _slots = [];
    private readonly Stack<int> _freeSlots = [];
    private readonly Dictionary<int, PartitionList> _byBroker = [];
    private readonly Dictionary<int, int> _leaderships = [];
    private readonly PartitionList _leaderless;
    private readonly PartitionList _displaced;

    /// <summary>The topics of <see cref="_latest"/> that may differ from the indexed ones. A deleted topic is null.</summary>
    private readonly Dictionary<Guid, TopicImage?> _pending = [];
    private TopicsImage _latest = TopicsImage.Empty;
    private TopicsImage _indexed = TopicsImage.Empty;

    public PartitionIndex()
    {
        _leaderless = new PartitionList(_topics, IsLeaderless);
        _displaced = new PartitionList(_topics, static partition => partition.Replicas is [var first, ..] && partition.Leader != first);
    }

    /// <summary>Reports the change of a partition that had or has no leader. The partition is null if it was deleted.</summary>
    public event Action<Guid, int, PartitionRegistration?>? LeaderlessChanged;

    /// <summary>The partitions that have the broker as a replica, or still name it as in sync or eligible.</summary>
    public IEnumerable<(TopicImage Topic, int Index)> On(MetadataImage image, int brokerId)
    {
        Follow(image);
        return ListOf(brokerId).Read();
    }

    public IEnumerable<(TopicImage Topic, int Index)> Leaderless(MetadataImage image)
    {
        Follow(image);
        return _leaderless.Read();
    }

    public IEnumerable<(TopicImage Topic, int Index)> LeaderlessOn(MetadataImage image, int brokerId)
    {
        Follow(image);
        PartitionList own = ListOf(brokerId);
        return own.Count < _leaderless.Count
            ? own.Read().Where(static one => IsLeaderless(one.Topic.Partitions[one.Index]))
            : _leaderless.Read().Where(one => Names(one.Topic.Partitions[one.Index], brokerId));
    }

    /// <summary>The partitions that their preferred replica does not lead.</summary>
    public IEnumerable<(TopicImage Topic, int Index)> Displaced(MetadataImage image)
    {
        Follow(image);
        return _displaced.Read();
    }

    public bool LeadsAny(MetadataImage image, int brokerId)
    {
        Follow(image);
        return _leaderships.GetValueOrDefault(brokerId) > 0;
    }

    /// <summary>Returns a topic of the image that was last followed.</summary>
    public TopicImage Topic(Guid id) => _topics[_slots[id]]!;

    /// <summary>Notes what a replayed batch has changed. The next query does the work.</summary>
    public void OnReplayed(MetadataChange change)
    {
        if (change.Delta.Topics is not { } delta || !ReferenceEquals(delta.Image, _latest))
        {
            return;
        }

        _latest = change.Image.Topics;
        foreach (Guid id in delta.DeletedTopics.Keys)
        {
            _pending[id] = null;
        }

        foreach (TopicDelta topic in delta.ChangedTopics.Values)
        {
            _pending[topic.Id] = topic.Result;
        }
    }

    /// <summary>Like <see cref="ImagePreview.After"/>, for records that create and delete no topic. Notes the way back.</summary>
    public MetadataImage Preview(MetadataImage image, IReadOnlyList<VersionedRecord> records)
    {
        Follow(image);
        MetadataChange change = image.ChangeBy(records);
        if (change.Delta.Topics is { } delta && ReferenceEquals(image.Topics, _latest))
        {
            foreach (TopicDelta topic in delta.ChangedTopics.Values)
            {
                _pending[topic.Id] = topic.Image;
                Update(topic.Id, topic.Result);
            }

            _indexed = change.Image.Topics;
        }

        return change.Image;
    }

    public void Follow(MetadataImage image)
    {
        if (ReferenceEquals(image.Topics, _indexed))
        {
            return;
        }

        if (ReferenceEquals(image.Topics, _latest))
        {
            foreach (var (id, topic) in _pending)
            {
                Update(id, topic);
            }
        }
        else
        {
            UpdateAll(image.Topics);
        }

        _pending.Clear();
        _latest = image.Topics;
        _indexed = image.Topics;
        foreach (PartitionList list in _byBroker.Values)
        {
            list.TidyIfSparse();
        }

        _leaderless.TidyIfSparse();
        _displaced.TidyIfSparse();
    }

    private static bool IsLeaderless(PartitionRegistration? partition) => partition?.Leader == PartitionRegistration.NoLeader;

    private static bool Names(PartitionRegistration partition, int brokerId) =>
        partition.Replicas.AsSpan().Contains(brokerId) || partition.Leader == brokerId
        || partition.Isr.AsSpan().Contains(brokerId) || partition.EligibleLeaderReplicas.AsSpan().Contains(brokerId);

    /// <summary>In ZooKeeper, a replica can be removed by hand while it leads or is in sync.</summary>
    private static ImmutableArray<int> BrokersOf(PartitionRegistration? partition)
    {
        if (partition is null)
        {
            return [];
        }

        ImmutableArray<int> brokers = partition.Replicas;
        Include(partition.Isr.AsSpan());
        Include(partition.EligibleLeaderReplicas.AsSpan());
        Include(partition.Leader >= 0 ? [partition.Leader] : []);
        return brokers;

        void Include(ReadOnlySpan<int> others)
        {
            foreach (int other in others)
            {
                brokers = brokers.AsSpan().Contains(other) ? brokers : brokers.Add(other);
            }
        }
    }

    private PartitionList ListOf(int brokerId) => _byBroker.TryGetValue(brokerId, out PartitionList? list) ? list : AddList(brokerId);

    private PartitionList AddList(int brokerId) => _byBroker[brokerId] = new PartitionList(_topics, partition => Names(partition, brokerId));

    private void UpdateAll(TopicsImage topics)
    {
        foreach (Guid id in _slots.Keys.Where(id => !topics.ById.ContainsKey(id)).ToArray())
        {
            Update(id, null);
        }

        // In this order, the lists of a new index need no sorting.
        var changed = topics.ById.Values.Where(topic => !_slots.TryGetValue(topic.Id, out int slot) || !ReferenceEquals(_topics[slot], topic));
        foreach (TopicImage topic in changed.OrderBy(static topic => topic.Name, StringComparer.Ordinal))
        {
            Update(topic.Id, topic);
        }
    }

    private void Update(Guid id, TopicImage? topic)
    {
        int slot = SlotOf(id);
        TopicImage? old = _topics[slot];
        _topics[slot] = topic;
        int count = Math.Max(old?.Partitions.Length ?? 0, topic?.Partitions.Length ?? 0);
        for (int index = 0; index < count; index++)
        {
            PartitionRegistration? before = old?.Partition(index);
            PartitionRegistration? after = topic?.Partition(index);
            if (!ReferenceEquals(before, after))
            {
                Update(id, slot, index, before, after);
            }
        }

        if (topic is null)
        {
            _slots.Remove(id);
            _freeSlots.Push(slot);
        }
    }

    private void Update(Guid topicId, int slot, int index, PartitionRegistration? before, PartitionRegistration? after)
    {
        ReadOnlySpan<int> had = BrokersOf(before).AsSpan();
        ReadOnlySpan<int> has = BrokersOf(after).AsSpan();
        if (had != has)
        {
            UpdateBrokers(had, except: has);
            UpdateBrokers(has, except: had);
        }

        CountLeadership(before, -1);
        CountLeadership(after, 1);
        _displaced.Update(slot, index, before, after);
        if (IsLeaderless(before) || IsLeaderless(after))
        {
            _leaderless.Update(slot, index, before, after);
            LeaderlessChanged?.Invoke(topicId, index, after);
        }

        void UpdateBrokers(ReadOnlySpan<int> brokers, ReadOnlySpan<int> except)
        {
            for (int i = 0; i < brokers.Length; i++)
            {
                if (!except.Contains(brokers[i]) && !brokers[..i].Contains(brokers[i]))
                {
                    ListOf(brokers[i]).Update(slot, index, before, after);
                }
            }
        }
    }

    private void CountLeadership(PartitionRegistration? partition, int change)
    {
        if (partition is not null)
        {
            CollectionsMarshal.GetValueRefOrAddDefault(_leaderships, partition.Leader, out _) += change;
        }
    }

    private int SlotOf(Guid id)
    {
        if (_slots.TryGetValue(id, out int slot))
        {
            return slot;
        }

        if (!_freeSlots.TryPop(out slot))
        {
            slot = _topics.Count;
            _topics.Add(null);
        }

        return _slots[id] = slot;
    }
}
