namespace Barnabas.Protocol.History;

/// <summary>The state of a share partition's first unsettled record, numbered as on the wire.</summary>
internal enum QueueHead : sbyte
{
    /// <summary>No record that was delivered is unsettled.</summary>
    None = 0,

    Acquired = 1,

    /// <summary>It waits for another delivery.</summary>
    Released = 2,

    /// <summary>It waits to be written as a dead letter.</summary>
    Archiving = 3,

    /// <summary>Its new state is being written to the share coordinator.</summary>
    Writing = 4,
}
