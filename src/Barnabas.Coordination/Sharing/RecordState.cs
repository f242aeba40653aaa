namespace Barnabas.Coordination.Sharing;

/// <summary>The state of a record in a share partition, numbered as the share coordinator stores it.</summary>
internal enum RecordState : sbyte
{
    Available = 0,
    Acquired = 1,
    Acknowledged = 2,

    /// <summary>The record waits for its dead letter to be written.</summary>
    Archiving = 3,
    Archived = 4,
}
