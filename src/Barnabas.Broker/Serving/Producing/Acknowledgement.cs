namespace Barnabas.Broker.Producing;

/// <summary>When a producer's records count as written.</summary>
internal enum Acknowledgement
{
    /// <summary>The producer reads no response, or the partition has no other replica.</summary>
    Immediate,

    /// <summary>
    /// With acks=1 on a topic that has opted out: once the leader has the records. A leader that may be deposed waits for
    /// the commit.
    /// </summary>
    Appended,

    /// <summary>Once all in-sync replicas have the records.</summary>
    Committed,
}
