using Barnabas.Broker.Partitions;

namespace Barnabas.Broker.Producing;

/// <summary>
/// What the <c>acks</c> of a produce request mean. Several clients send acks=1 by default, and a broker cannot tell that
/// from a choice. So acks=1 is treated like acks=all, unless the topic has opted out. Stateless.
/// </summary>
internal static class RequiredAcks
{
    public const short None = 0;
    public const short Leader = 1;
    public const short All = -1;

    /// <summary>Kafka applies a request's timeout only to acks=all, so other producers may send a tiny one.</summary>
    public const int MinTimeoutMs = 5000;

    /// <summary>Whether a write needs <c>min.insync.replicas</c>, and waits for all in-sync replicas.</summary>
    public static bool NeedCommit(short acks, Partition partition) =>
        acks == All || (acks == Leader && partition.ReplicatesBeforeAck);

    public static Acknowledgement AcknowledgementOf(short acks, Partition partition)
    {
        if (acks == None || !partition.IsReplicated)
        {
            return Acknowledgement.Immediate;
        }

        return NeedCommit(acks, partition) ? Acknowledgement.Committed : Acknowledgement.Appended;
    }

    /// <summary>How long a request may wait for the followers.</summary>
    public static TimeSpan CommitTimeout(short acks, int timeoutMs) =>
        TimeSpan.FromMilliseconds(Math.Max(timeoutMs, acks == All ? 0 : MinTimeoutMs));
}
