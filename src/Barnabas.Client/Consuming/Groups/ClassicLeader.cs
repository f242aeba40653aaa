using System.Collections.Immutable;
using Barnabas.Client.Clusters;
using Barnabas.Client.Consuming.Assignors;
using Barnabas.Client.Errors;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;

namespace Barnabas.Client.Consuming.Groups;

/// <summary>
/// The leader's duties in the classic protocol: assigns the partitions of all members' topics, and notices when these topics change. Idle while this member is
/// not the leader. Guarded by the lock of the membership that owns it.
/// </summary>
internal sealed class ClassicLeader(ConsumerOptions options, IReadOnlyList<IConsumerAssignor> assignors)
{
    private readonly SortedSet<string> _topics = new(StringComparer.Ordinal);

    /// <summary>The last known rack of each broker. One that is down is missing from the metadata, which is no reason to rebalance.</summary>
    private readonly Dictionary<int, string?> _racks = [];
    private IReadOnlyList<GroupMember> _members = [];
    private IReadOnlyList<SubscribedTopic>? _assigned;
    private bool _skips;

    public bool IsLeader { get; private set; }

    /// <summary>Topics that any member of the group subscribes to; empty if this member is not the leader.</summary>
    public IReadOnlyCollection<string> Topics => _topics;

    /// <summary>Handles a JoinGroup response that makes this member the leader, and lists the members.</summary>
    /// <exception cref="KafkaException">Another member's subscription cannot be read.</exception>
    public void Lead(JoinGroupResponse join)
    {
        try
        {
            _members = [.. join.Members.Select(ConsumerProtocolCodec.ToMember)];
        }
        catch (ProtocolException e)
        {
            throw new KafkaException(ErrorCode.InconsistentGroupProtocol, $"Group {options.GroupId}: the subscription of a member cannot be read: {e.Message}", e);
        }

        IsLeader = true;
        // If a static leader has come back, the group keeps its assignment (KIP-814).
        _skips = join.SkipAssignment;
        _assigned = null;
        _topics.Clear();
        _topics.UnionWith(_members.SelectMany(static member => member.Topics));
    }

    public void Follow()
    {
        IsLeader = false;
        _members = [];
        _assigned = null;
        _topics.Clear();
    }

    /// <summary>Whether the metadata lacks a topic whose partitions are to be assigned.</summary>
    public bool Misses(ClusterView view) => IsLeader && _topics.Any(topic => view.FindTopic(topic) is null && !view.AbsentTopics.Contains(topic));

    /// <summary>Whether the topics' partitions have changed since the last assignment.</summary>
    public bool IsOutdated(ClusterView view) => IsLeader && _assigned is not null && !Misses(view) && !_assigned.SequenceEqual(Describe(view));

    /// <summary>Assigns the group's partitions. Returns them by member id; empty if there is nothing to assign.</summary>
    /// <exception cref="KafkaException">The assignor, which may be the application's own, failed.</exception>
    public IReadOnlyDictionary<string, IReadOnlyList<TopicPartition>> Assign(string? protocol, ClusterView view)
    {
        if (!IsLeader)
        {
            return ImmutableDictionary<string, IReadOnlyList<TopicPartition>>.Empty;
        }

        _assigned = Describe(view);
        if (_skips)
        {
            return ImmutableDictionary<string, IReadOnlyList<TopicPartition>>.Empty;
        }

        try
        {
            IConsumerAssignor assignor = assignors.FirstOrDefault(candidate => candidate.Name == protocol)
                ?? throw new InvalidOperationException($"The group chose the assignor {protocol}, which this consumer does not have.");
            return assignor.Assign(_members, _assigned);
        }
        catch (Exception e)
        {
            throw new KafkaException(ErrorCode.InconsistentGroupProtocol, $"Group {options.GroupId}: the assignment by {protocol} failed: {e.Message}", e);
        }
    }

    private SubscribedTopic[] Describe(ClusterView view)
    {
        foreach (var (id, broker) in view.Brokers)
        {
            _racks[id] = broker.Rack;
        }

        bool hasRacks = _members.Any(static member => !string.IsNullOrEmpty(member.Rack));
        return [.. _topics.Select(view.FindTopic).OfType<TopicView>().Where(static topic => topic.Partitions.Length > 0)
            .Select(topic => new SubscribedTopic(topic.Name, topic.Partitions.Length, hasRacks ? [.. topic.Partitions.Select(RacksOf)] : []))];
    }

    private ImmutableHashSet<string> RacksOf(PartitionView partition) =>
        [.. partition.Replicas.Select(replica => _racks.GetValueOrDefault(replica)).OfType<string>()];
}
