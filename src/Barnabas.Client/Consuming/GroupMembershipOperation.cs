namespace Barnabas.Client.Consuming;

/// <summary>What happens to a consumer's group membership when it closes (KIP-1092).</summary>
public enum GroupMembershipOperation
{
    /// <summary>A dynamic member leaves; a static one (<c>group.instance.id</c>) stays in the group until its session times out.</summary>
    Default,

    /// <summary>The member leaves, even if it is static, and the others get its partitions immediately.</summary>
    LeaveGroup,

    /// <summary>The member stays in the group. Nobody reads its partitions until its session times out, or until it comes back if it is static.</summary>
    RemainInGroup,
}
