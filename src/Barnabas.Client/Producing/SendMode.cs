namespace Barnabas.Client.Producing;

/// <summary>How a send waits if its record cannot go into the buffer at once.</summary>
internal enum SendMode
{
    /// <summary>The record waits without its caller, within the memory limit for waiting records.</summary>
    Limited,

    /// <summary>
    /// The record waits without its caller in any case. A callback must not block, because its thread frees the memory.
    /// </summary>
    Unlimited,

    /// <summary>The caller blocks for a serializer and for buffer memory, but not for metadata.</summary>
    BlocksForMemory,

    /// <summary>The caller blocks until the record is in the buffer.</summary>
    Blocks,
}
