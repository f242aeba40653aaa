namespace Barnabas.Client.Producing;

/// <summary><c>acks</c>: whose acknowledgement the producer waits for. The values are those of the protocol.</summary>
public enum Acks : short
{
    /// <summary>All in-sync replicas: <c>all</c> or <c>-1</c>.</summary>
    All = -1,

    /// <summary>No broker: offsets are unknown, and lost records go unnoticed.</summary>
    None = 0,

    /// <summary>
    /// Only the leader, on Apache Kafka. Barnabas waits for all in-sync replicas, unless the topic has opted out with
    /// <c>barnabas.replicate.before.ack</c> or <c>barnabas.flush.before.ack</c>.
    /// </summary>
    Leader = 1,
}
