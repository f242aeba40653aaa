using System.Collections.Immutable;

namespace Barnabas.Client.Administration.Groups;

/// <summary>Options for listing groups. An empty set does not filter. Immutable.</summary>
public sealed record ListGroupsOptions : CallOptions
{
    public ImmutableHashSet<GroupState> States { get; init; } = [];

    public ImmutableHashSet<GroupType> Types { get; init; } = [];

    public ImmutableHashSet<string> ProtocolTypes { get; init; } = [];

    /// <summary>For a caller that goes on to ask about the groups, which then needs no lookup of their coordinators.</summary>
    internal bool CachesCoordinators { get; init; }
}
