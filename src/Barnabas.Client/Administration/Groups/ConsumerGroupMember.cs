using System.Collections.Immutable;

namespace Barnabas.Client.Administration.Groups;

/// <summary>A member of a group. Immutable.</summary>
/// <param name="MemberId">The id that the coordinator or the member itself created.</param>
/// <param name="InstanceId">The <c>group.instance.id</c> of a static member, otherwise null.</param>
/// <param name="ClientId">The member's <c>client.id</c>.</param>
/// <param name="Host">The host that the member is connected from.</param>
/// <param name="Assignment">The partitions that the member has.</param>
public sealed record ConsumerGroupMember(string MemberId, string? InstanceId, string ClientId, string Host, ImmutableArray<TopicPartition> Assignment)
{
    /// <summary>The partitions that the member will have. Null in the classic protocol and in share groups.</summary>
    public ImmutableArray<TopicPartition>? TargetAssignment { get; init; }

    /// <summary>The member's epoch. Null in the classic protocol.</summary>
    public int? MemberEpoch { get; init; }

    public string? RackId { get; init; }

    public ImmutableArray<string> SubscribedTopics { get; init; } = [];

    public string? SubscribedPattern { get; init; }

    /// <summary>
    /// In a group of the consumer protocol, whether the member itself speaks that protocol. Null if the broker does not provide it.
    /// </summary>
    public bool? IsUpgraded { get; init; }

    /// <summary>For how long the member has been silent if its heartbeat is overdue, or else zero. Null if the broker does not tell.</summary>
    internal TimeSpan? Silence { get; init; }
}
