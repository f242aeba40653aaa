using System.Collections.Immutable;

namespace Barnabas.Client.Administration.Groups;

/// <summary>A stream thread as a member of a Streams group. Immutable.</summary>
/// <param name="MemberId">The id that the member created.</param>
/// <param name="ProcessId">The same for all threads of an instance of the application.</param>
/// <param name="ClientId">The member's <c>client.id</c>.</param>
/// <param name="Host">The host that the member is connected from.</param>
/// <param name="Assignment">The tasks that the member has.</param>
/// <param name="TargetAssignment">The tasks that the member will have.</param>
public sealed record StreamsGroupMember(
    string MemberId, string ProcessId, string ClientId, string Host, StreamsAssignment Assignment, StreamsAssignment TargetAssignment)
{
    /// <summary>The member's epoch; -2 for a static member that has left and may return.</summary>
    public int MemberEpoch { get; init; }

    /// <summary>The <c>group.instance.id</c> of a static member, otherwise null.</summary>
    public string? InstanceId { get; init; }

    public string? RackId { get; init; }

    public int TopologyEpoch { get; init; }

    /// <summary>The address for interactive queries (<c>application.server</c>) as <c>host:port</c>, or null if it has none.</summary>
    public string? Endpoint { get; init; }

    /// <summary>The member's <c>client.tag.*</c> settings.</summary>
    public IReadOnlyDictionary<string, string> ClientTags { get; init; } = ImmutableDictionary<string, string>.Empty;

    /// <summary>For each task with local state, the sum of its changelog offsets, as last reported.</summary>
    public IReadOnlyDictionary<StreamsTaskId, long> TaskOffsets { get; init; } = ImmutableDictionary<StreamsTaskId, long>.Empty;

    /// <summary>The sums of the end offsets of those changelogs, as last reported.</summary>
    public IReadOnlyDictionary<StreamsTaskId, long> TaskEndOffsets { get; init; } = ImmutableDictionary<StreamsTaskId, long>.Empty;

    /// <summary>Whether the member itself speaks the classic protocol.</summary>
    public bool IsClassic { get; init; }

    /// <inheritdoc cref="ConsumerGroupMember.Silence"/>
    internal TimeSpan? Silence { get; init; }
}
