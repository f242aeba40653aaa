using System.Collections.Immutable;

namespace Barnabas.Coordination.Groups.Consumers;

/// <summary>
/// A member of a consumer group: its subscription, its partitions, and its progress towards the target assignment. Immutable: each change creates a
/// new one from its records.
/// </summary>
internal sealed record ConsumerMember(string Id)
{
    /// <summary>The epoch of a static member that has left temporarily.</summary>
    public const int LeftForNowEpoch = -2;

    /// <summary>
    /// The epoch of the target assignment that the member has reached or is moving towards. It is 0 before the first one, and -2 for a static member
    /// that has left temporarily.
    /// </summary>
    public int Epoch { get; init; }

    /// <summary>The previous epoch, which a member that missed a response may still send; -1 if there is none.</summary>
    public int PreviousEpoch { get; init; } = -1;

    public MemberState State { get; init; }

    /// <summary><c>group.instance.id</c></summary>
    public string? InstanceId { get; init; }

    /// <summary><c>client.rack</c></summary>
    public string? RackId { get; init; }

    /// <summary>How long the member may take to give up partitions (<c>max.poll.interval.ms</c>).</summary>
    public int RebalanceTimeoutMs { get; init; } = -1;

    public string ClientId { get; init; } = "";

    public string ClientHost { get; init; } = "";

    /// <summary>The names of the subscribed topics in ordinal order, without duplicates.</summary>
    public ImmutableArray<string> SubscribedTopics { get; init; } = [];

    /// <summary>The subscribed pattern in RE2 syntax; empty or null if there is none.</summary>
    public string? SubscribedRegex { get; init; } = "";

    /// <summary>The server-side assignor that the member asks for, or null if it leaves the choice to the group.</summary>
    public string? ServerAssignor { get; init; }

    /// <summary>The partitions that the member may consume.</summary>
    public PartitionEpochs Assigned { get; init; } = PartitionEpochs.Empty;

    /// <summary>Partitions that the member was told to give up but has not confirmed yet.</summary>
    public PartitionEpochs PendingRevocation { get; init; } = PartitionEpochs.Empty;

    /// <summary>Set if the member speaks the classic protocol.</summary>
    public ClassicProtocolSupport? Classic { get; init; }

    public bool IsClassic => Classic is not null;

    public bool HasRegex => !string.IsNullOrEmpty(SubscribedRegex);

    public bool IsReconciledTo(int assignmentEpoch) => State == MemberState.Stable && Epoch == assignmentEpoch;

    /// <summary>Moves to the next epoch; the current one becomes the previous one.</summary>
    public ConsumerMember WithEpoch(int epoch) => this with { Epoch = epoch, PreviousEpoch = Epoch };

    /// <summary>Whether the metadata records of the two would be equal.</summary>
    public bool HasMetadataOf(ConsumerMember other) =>
        InstanceId == other.InstanceId
        && RackId == other.RackId
        && RebalanceTimeoutMs == other.RebalanceTimeoutMs
        && ClientId == other.ClientId
        && ClientHost == other.ClientHost
        && HasTopicsOf(other)
        && SubscribedRegex == other.SubscribedRegex
        && ServerAssignor == other.ServerAssignor
        && Equals(Classic, other.Classic);

    public bool HasTopicsOf(ConsumerMember other) => SubscribedTopics.AsSpan().SequenceEqual(other.SubscribedTopics.AsSpan());

    /// <summary>Whether the current assignment records of the two would be equal.</summary>
    public bool HasAssignmentOf(ConsumerMember other) =>
        Epoch == other.Epoch
        && PreviousEpoch == other.PreviousEpoch
        && State == other.State
        && Assigned.Equals(other.Assigned)
        && PendingRevocation.Equals(other.PendingRevocation);
}
