namespace Barnabas.Coordination.Groups.Streams;

/// <summary>A member's progress towards its target assignment, with the values used in its record. They differ from those of consumer groups.</summary>
internal enum StreamsMemberState : sbyte
{
    /// <summary>The member has the whole target assignment of its epoch.</summary>
    Stable = 1,

    /// <summary>The member must first give up tasks.</summary>
    UnrevokedTasks = 2,

    /// <summary>Other members still hold tasks of its target.</summary>
    UnreleasedTasks = 3,

    /// <summary>A state written by a newer version.</summary>
    Unknown = 127,
}
