namespace Barnabas.Coordination.Groups.Consumers;

/// <summary>A member's progress towards its target assignment, with the values used in its record.</summary>
internal enum MemberState : sbyte
{
    /// <summary>The member has the whole target assignment of its epoch.</summary>
    Stable = 0,

    /// <summary>The member must first give up partitions.</summary>
    UnrevokedPartitions = 1,

    /// <summary>Other members still own partitions of its target.</summary>
    UnreleasedPartitions = 2,

    /// <summary>A state written by a newer version.</summary>
    Unknown = 127,
}
