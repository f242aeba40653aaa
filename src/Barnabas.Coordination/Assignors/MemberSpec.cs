namespace Barnabas.Coordination.Assignors;

/// <summary>Everything that an assignor knows about a member. Immutable.</summary>
internal sealed record MemberSpec(string MemberId, IReadOnlySet<Guid> SubscribedTopicIds)
{
    /// <summary>The <c>group.instance.id</c> of a static member.</summary>
    public string? InstanceId { get; init; }

    /// <summary><c>client.rack</c></summary>
    public string? RackId { get; init; }

    /// <summary>The member's part of the previous target assignment.</summary>
    public Assignment Target { get; init; } = Assignment.Empty;
}
