namespace Barnabas.Coordination.Groups.Streams;

/// <summary>The state of a Streams group, named as in responses.</summary>
internal enum StreamsGroupState
{
    Empty,

    /// <summary>Topics of the topology are missing, or have the wrong number of partitions.</summary>
    NotReady,

    /// <summary>The target assignment is older than the group's epoch.</summary>
    Assigning,

    /// <summary>Members are on their way to the target assignment.</summary>
    Reconciling,

    Stable,
}
