using System.Collections.Immutable;
using Barnabas.Client.Clusters;

namespace Barnabas.Client.Administration.Groups;

/// <summary>A consumer group or a share group. Immutable.</summary>
/// <param name="GroupId">The group's id.</param>
/// <param name="Type">The group's protocol.</param>
/// <param name="State">The group's state.</param>
/// <param name="Coordinator">The broker that coordinates the group.</param>
/// <param name="Assignor">The group's assignor, or empty if it has none.</param>
/// <param name="Members">The members.</param>
/// <param name="AuthorizedOperations">The operations that the client may perform. Only filled on request.</param>
public sealed record ConsumerGroupDescription(
    string GroupId,
    GroupType Type,
    GroupState State,
    BrokerNode Coordinator,
    string Assignor,
    ImmutableArray<ConsumerGroupMember> Members,
    ImmutableArray<AclOperation>? AuthorizedOperations)
{
    /// <summary>Increases when members or subscriptions change. Null in the classic protocol.</summary>
    public int? GroupEpoch { get; init; }

    /// <summary>The epoch of the assignment that the members are moving towards. Null in the classic protocol.</summary>
    public int? TargetAssignmentEpoch { get; init; }

    /// <summary>Whether the group only has committed offsets and never had members.</summary>
    public bool IsSimple { get; init; }
}
