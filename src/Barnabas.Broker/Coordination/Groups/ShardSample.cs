using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Barnabas.Coordination.Catalog;
using Barnabas.Coordination.Groups;
using Barnabas.Coordination.Groups.Offsets;
using Barnabas.Protocol.History;

namespace Barnabas.Broker.Groups;

/// <summary>
/// What the metrics need of a shard's groups, in three arrays. An object for each offset would outlive a collection, and make that
/// collection long. The shard's loop copies the figures, and <see cref="GroupLag"/> adds the lag. Then the sample does not change
/// until it is retired. A later sample of the shard fills the same arrays, so that no collection has to copy them.
/// </summary>
/// <param name="spare">Where the shard's retired sample waits.</param>
internal sealed class ShardSample(StrongBox<ShardSample?> spare)
{
    /// <summary>Stands for a figure that is unknown, because a leader did not respond.</summary>
    public const int Unknown = -1;

    public List<GroupSample> Groups { get; } = [];

    public List<TopicLag> Topics { get; } = [];

    public List<Commit> Commits { get; } = [];

    /// <summary>Fills a sample that is new or retired. Runs on the shard's loop.</summary>
    public void Fill(GroupShard shard, ITopicCatalog catalog, List<Group> groups, Func<string, string, bool> isReported)
    {
        OffsetTable committed = shard.Offsets.Committed;
        Resize(Groups, groups.Count);
        Resize(Topics, groups.Sum(group => committed.Of(group.Id).Count));
        Resize(Commits, groups.Sum(group => committed.CountOf(group.Id)));
        foreach (Group group in groups)
        {
            Groups.Add(GroupSample.Of(group));
            HashSet<string>? subscribed = group.IsEmpty ? null : [.. group.TopicsToCommit];
            foreach (var (name, offsets) in committed.Of(group.Id))
            {
                CatalogTopic? topic = catalog.Find(name);
                int first = Commits.Count;
                if (isReported(group.Id, name) && TryAddCommits(shard, name, topic?.Id ?? Guid.Empty, offsets))
                {
                    bool choosesPartitions = subscribed?.Remove(name) != true && group.ProtocolType.Length == 0;
                    Topics.Add(new TopicLag(group.Id, name, choosesPartitions ? 0 : topic?.PartitionCount ?? 0, first..Commits.Count));
                }
            }

            foreach (string name in subscribed ?? Enumerable.Empty<string>())
            {
                if (isReported(group.Id, name) && GroupPosition.ExpectsCommits(name) && catalog.Find(name) is { } topic)
                {
                    Topics.Add(new TopicLag(group.Id, name, topic.PartitionCount, 0..0));
                }
            }
        }
    }

    /// <summary>Empties the sample, and leaves it for its shard. Nobody may read it afterwards.</summary>
    public void Retire()
    {
        Groups.Clear();
        Topics.Clear();
        Commits.Clear();
        Volatile.Write(ref spare.Value, this);
    }

    /// <summary>In ascending order of their partitions.</summary>
    public Span<Commit> CommitsOf(in TopicLag topic) => CollectionsMarshal.AsSpan(Commits)[topic.Commits];

    /// <summary>Keeps the array of an empty list unless that array is too small, or twice as large as needed.</summary>
    private static void Resize<T>(List<T> list, int count)
    {
        if (list.Capacity < count || list.Capacity / 2 > count)
        {
            list.Capacity = count;
        }
    }

    /// <summary>Returns false if a fetch would return none of the offsets.</summary>
    private bool TryAddCommits(GroupShard shard, string topic, Guid topicId, PartitionOffsets offsets)
    {
        bool hasCurrent = false;
        for (int i = 0; i < offsets.Count; i++)
        {
            CommittedOffset offset = offsets[i];
            if (!shard.Offsets.IsCurrent(topic, topicId, offset))
            {
                continue;
            }

            hasCurrent = true;
            if (offset.Offset >= 0)
            {
                Commits.Add(new Commit { Partition = offsets.Partitions[i], Offset = offset.Offset });
            }
        }

        return hasCurrent;
    }

    /// <summary>How far a group is behind in a topic. The totals are those of <see cref="Protocol.History.GroupPosition"/>.</summary>
    /// <param name="Group">The group's id.</param>
    /// <param name="Topic">The topic's name.</param>
    /// <param name="Subscribed">The topic's number of partitions if the group has had members, and otherwise 0.</param>
    /// <param name="Commits">The place of the group's commits in <see cref="ShardSample.Commits"/>.</param>
    internal record struct TopicLag(string Group, string Topic, int Subscribed, Range Commits)
    {
        public readonly bool HasCommits => Commits.End.Value > Commits.Start.Value;

        /// <summary>The sum of the commits' lags. It is <see cref="Unknown"/> if a part is, because it would look better than it is.</summary>
        public long Lag { get; set; }

        /// <summary>If this is <see cref="Unknown"/>, the totals below are incomplete.</summary>
        public long Backlog { get; set; }

        public long NeverCommitted { get; set; }

        public long Held { get; set; }

        public long DeletedUnread { get; set; }
    }

    /// <summary>A committed offset, and how far it is behind. Both figures may be <see cref="Unknown"/>.</summary>
    internal struct Commit
    {
        public int Partition;
        public int Seconds;
        public long Offset;
        public long Lag;
    }
}
