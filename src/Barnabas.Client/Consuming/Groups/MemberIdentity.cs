namespace Barnabas.Client.Consuming.Groups;

/// <summary>A consumer's identity in its group at one moment. Immutable.</summary>
/// <param name="MemberId">Empty if the consumer is not a member.</param>
/// <param name="Epoch">The generation in the classic protocol, the member epoch in the consumer protocol; -1 if the consumer is not a member.</param>
/// <param name="InstanceId"><c>group.instance.id</c></param>
/// <param name="IsConsumerProtocol">Whether the group uses the consumer protocol (KIP-848).</param>
internal sealed record MemberIdentity(string MemberId, int Epoch, string? InstanceId, bool IsConsumerProtocol)
{
    /// <summary>A consumer that assigns partitions to itself, and commits without being a member.</summary>
    public static MemberIdentity Nobody { get; } = new("", -1, null, false);

    /// <summary>
    /// A consumer that subscribes but is not in the group at the moment. It must not commit, because its partitions may belong to another member.
    /// </summary>
    public static MemberIdentity Outside { get; } = new("", -1, null, false) { IsOutside = true };

    public bool IsOutside { get; private init; }

    /// <summary>Number of the membership, which grows whenever one ends: offsets read in one membership must not be committed in the next.</summary>
    public int Term { get; init; }

    /// <summary>Whether the member waits for its next generation, which the coordinator may have begun already.</summary>
    public bool IsRejoining { get; init; }
}
