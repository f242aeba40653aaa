using System.Collections.Immutable;

namespace Barnabas.Client.Administration.Groups;

/// <summary>The tasks of a member of a Streams group. Immutable.</summary>
/// <param name="ActiveTasks">The tasks whose records it processes.</param>
/// <param name="StandbyTasks">The tasks of whose state it keeps a copy.</param>
/// <param name="WarmupTasks">The tasks whose state it restores in order to take them over.</param>
public sealed record StreamsAssignment(
    ImmutableArray<StreamsTaskId> ActiveTasks, ImmutableArray<StreamsTaskId> StandbyTasks, ImmutableArray<StreamsTaskId> WarmupTasks);
