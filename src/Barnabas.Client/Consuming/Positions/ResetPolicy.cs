using System.Collections.Concurrent;
using Barnabas.Client.Clusters;
using Barnabas.Client.Consuming.Offsets;
using Barnabas.Protocol.Errors;

namespace Barnabas.Client.Consuming.Positions;

/// <summary>
/// Decides where one consumer reads a partition that has no valid offset. Unless the application has set <c>auto.offset.reset</c>,
/// records are skipped only at the first start in a partition that is older than the subscription. Thread-safe, and never blocks.
/// </summary>
/// <param name="chosen">Null if <c>auto.offset.reset</c> is not set.</param>
internal class ResetPolicy(AutoOffsetReset? chosen)
{
    /// <summary>Each topic as the brokers first described it. A missing one has no partitions.</summary>
    private readonly ConcurrentDictionary<string, (Guid Id, int Partitions)> _first = [];

    /// <summary>Whether all topics have been listed, so that any topic outside <see cref="_first"/> is new.</summary>
    private volatile bool _knowsAllTopics;

    /// <summary>The number of partitions that each topic had at first, according to the notes in the group's offsets.</summary>
    private readonly ConcurrentDictionary<string, int> _ofGroup = [];

    /// <summary>The topics in which this policy has looked for the group's notes, so that its own note replaces no older one.</summary>
    private readonly ConcurrentDictionary<string, bool> _noted = [];
    private volatile ClusterView _view = ClusterView.Empty;

    /// <summary>Where reading starts in a partition that is older than the subscription, and has no offset.</summary>
    protected virtual AutoOffsetReset FirstStart => AutoOffsetReset.Latest;

    public virtual AutoOffsetReset PlaceOf(TopicPartition partition, ResetCause cause) => chosen
        ?? (cause == ResetCause.NoOffset && partition.Partition < OldPartitionsOf(partition.Topic) ? FirstStart : AutoOffsetReset.Earliest);

    public void OnMetadata(ClusterView view)
    {
        if (chosen is null)
        {
            _view = view;
            Remember(view.Topics.Values, view.HasAllTopics);
        }
    }

    public virtual void OnReset(PositionReset reset)
    {
    }

    /// <summary>Receives the offsets of newly assigned partitions. Returns whether the policy needs all offsets of the group.</summary>
    public virtual bool OnCommitted(
        IReadOnlyCollection<TopicPartition> partitions, IReadOnlyDictionary<TopicPartition, OffsetAndMetadata> offsets)
    {
        if (chosen is not null)
        {
            return false;
        }

        OnGroupOffsets(offsets);
        foreach (TopicPartition partition in partitions)
        {
            _noted.TryAdd(partition.Topic, true);
        }

        return partitions.Any(partition => partition.Partition > 0 && !offsets.ContainsKey(partition));
    }

    /// <summary>Only notes count. Which partitions have offsets says nothing, because many clients commit only where they had records.</summary>
    public virtual void OnGroupOffsets(IReadOnlyDictionary<TopicPartition, OffsetAndMetadata> offsets)
    {
        foreach (var (partition, offset) in offsets)
        {
            if (CommitNote.Parse(offset.Metadata).OldPartitions is { } count)
            {
                _ofGroup.AddOrUpdate(partition.Topic, count, (_, known) => Math.Min(known, count));
            }
        }
    }

    /// <summary>
    /// The metadata for an offset that has none of the application's; empty if there is nothing to note. It tells the group's
    /// next member which partitions have been added since, which Apache Kafka's coordinator does not record.
    /// </summary>
    public string NoteOf(string topic) => _noted.ContainsKey(topic) && OldPartitionsOf(topic) is < int.MaxValue and var count
        ? new CommitNote { OldPartitions = count }.ToString()
        : "";

    protected void Remember(IEnumerable<TopicView> described, bool areAll)
    {
        if (_knowsAllTopics)
        {
            return;
        }

        foreach (TopicView topic in described)
        {
            if (topic.Error is ErrorCode.None or ErrorCode.UnknownTopicOrPartition)
            {
                _first.TryAdd(topic.Name, (topic.Id, topic.Partitions.Length));
            }
            else if (areAll)
            {
                // Any other error, such as a missing ACL, leaves open how many partitions the topic has.
                _first.TryAdd(topic.Name, (topic.Id, int.MaxValue));
            }
        }

        _knowsAllTopics = areAll;
    }

    /// <summary>How many of a topic's partitions are older than the subscription; the maximum if that is unknown.</summary>
    protected virtual int OldPartitionsOf(string topic)
    {
        int ofGroup = _ofGroup.GetValueOrDefault(topic, int.MaxValue);
        if (!_first.TryGetValue(topic, out var first))
        {
            return _knowsAllTopics ? 0 : ofGroup;
        }

        TopicView? now = _view.FindTopic(topic);
        bool isRecreated = now is { Error: ErrorCode.UnknownTopicOrPartition }
            || (now is { Error: ErrorCode.None } && first.Id != Guid.Empty && now.Id != first.Id);
        return isRecreated ? 0 : Math.Min(ofGroup, first.Partitions);
    }
}
