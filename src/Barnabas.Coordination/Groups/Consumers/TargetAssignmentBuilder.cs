using System.Collections.Frozen;
using Barnabas.Coordination.Assignors;
using Barnabas.Coordination.Catalog;

namespace Barnabas.Coordination.Groups.Consumers;

/// <summary>
/// Computes a group's next target assignment from its current members and the changes of the current event, whose records have not been replayed yet.
/// Pure; used for a single assignment.
/// </summary>
internal sealed class TargetAssignmentBuilder(ITopicCatalog topics)
{
    private readonly Dictionary<string, ConsumerMember?> _changes = new(StringComparer.Ordinal);
    private readonly Dictionary<Subscription, FrozenSet<Guid>> _topicIds = [];

    public required IReadOnlyDictionary<string, ConsumerMember> Members { get; init; }

    /// <summary>The current target assignment by member.</summary>
    public required IReadOnlyDictionary<string, Assignment> Targets { get; init; }

    /// <summary>The member ids of static members by instance id. A new member takes over its predecessor's target.</summary>
    public required IReadOnlyDictionary<string, string> StaticMembers { get; init; }

    /// <summary>The topics of each regular expression. One that is missing matches no topic.</summary>
    public required IReadOnlyDictionary<string, ResolvedRegularExpression> ResolvedRegexes { get; init; }

    /// <summary>The subscription type of the members after the changes.</summary>
    public required SubscriptionType SubscriptionType { get; init; }

    /// <summary>Adds or replaces a member.</summary>
    public TargetAssignmentBuilder Put(ConsumerMember member)
    {
        _changes[member.Id] = member;
        return this;
    }

    /// <summary>Leaves out a member. The caller also appends the tombstone of its target.</summary>
    public TargetAssignmentBuilder Remove(string memberId)
    {
        _changes[memberId] = null;
        return this;
    }

    public TargetAssignment Build(IGroupAssignor assignor)
    {
        List<MemberSpec> members = new(Members.Count + 1);
        foreach (ConsumerMember member in Members.Values)
        {
            if (!_changes.ContainsKey(member.Id))
            {
                members.Add(SpecOf(member));
            }
        }

        members.AddRange(_changes.Values.OfType<ConsumerMember>().Select(SpecOf));
        GroupAssignment assignment = assignor.Assign(new GroupSpec(members, SubscriptionType), topics);
        string[] changed = [.. members.Select(static member => member.MemberId).Where(id => !Targets.TryGetValue(id, out Assignment? old) || !old.Equals(assignment.Of(id)))];
        return new TargetAssignment(assignment, changed);
    }

    private MemberSpec SpecOf(ConsumerMember member) => new(member.Id, TopicIdsOf(member))
    {
        InstanceId = member.InstanceId,
        RackId = member.RackId,
        Target = TargetOf(member),
    };

    private Assignment TargetOf(ConsumerMember member)
    {
        bool replaces = member.InstanceId is not null && StaticMembers.ContainsKey(member.InstanceId) && _changes.ContainsKey(member.Id);
        return Targets.GetValueOrDefault(replaces ? StaticMembers[member.InstanceId!] : member.Id, Assignment.Empty);
    }

    /// <summary>
    /// The topic ids of a member's subscription. Members with equal subscriptions share one set, because most groups have a single subscription and
    /// many members.
    /// </summary>
    private FrozenSet<Guid> TopicIdsOf(ConsumerMember member)
    {
        Subscription subscription = new(member);
        if (!_topicIds.TryGetValue(subscription, out FrozenSet<Guid>? ids))
        {
            ids = NamesOf(member).Select(topics.Find).OfType<CatalogTopic>().Select(static topic => topic.Id).ToFrozenSet();
            _topicIds.Add(subscription, ids);
        }

        return ids;
    }

    private IEnumerable<string> NamesOf(ConsumerMember member) =>
        member.HasRegex && ResolvedRegexes.TryGetValue(member.SubscribedRegex!, out ResolvedRegularExpression? resolved)
            ? member.SubscribedTopics.Concat(resolved.Topics)
            : member.SubscribedTopics;

    /// <summary>A subscription as a dictionary key, equal for members with identical subscriptions.</summary>
    private readonly struct Subscription(ConsumerMember member) : IEquatable<Subscription>
    {
        private readonly ConsumerMember _member = member;

        public bool Equals(Subscription other) =>
            (_member.SubscribedTopics == other._member.SubscribedTopics || _member.SubscribedTopics.AsSpan().SequenceEqual(other._member.SubscribedTopics.AsSpan()))
            && (_member.SubscribedRegex ?? "") == (other._member.SubscribedRegex ?? "");

        public override bool Equals(object? obj) => obj is Subscription other && Equals(other);

        public override int GetHashCode()
        {
            HashCode hash = default;
            foreach (string name in _member.SubscribedTopics)
            {
                hash.Add(name);
            }

            hash.Add(_member.SubscribedRegex ?? "");
            return hash.ToHashCode();
        }
    }
}
