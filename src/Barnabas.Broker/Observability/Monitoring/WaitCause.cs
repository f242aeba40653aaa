namespace Barnabas.Broker.Monitoring;

/// <summary>Why the writes to a directory wait for their flush.</summary>
internal enum WaitCause
{
    /// <summary>No write has waited noticeably.</summary>
    None,

    /// <summary>A write waits for only a few syncs, but each of those takes long.</summary>
    Latency,

    /// <summary>Syncs queue, because the volume completes fewer than the load needs.</summary>
    Limit,

    /// <summary>The syncs do not explain the wait, because the disk is mostly idle.</summary>
    Other,
}
