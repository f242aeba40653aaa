using System.Diagnostics.Metrics;
using Barnabas.Broker.Metrics;
using Barnabas.Coordination.Sharing;
using Barnabas.Protocol.History;

namespace Barnabas.Broker.Sharing;

/// <summary>The metrics of share sessions and share partitions, counted per range of records. Thread-safe.</summary>
internal sealed class ShareMetrics
{
    private readonly long[] _acknowledged = new long[(int)AcknowledgeType.Renew + 1];
    private long _expired;

    public void OnAcknowledged(List<Acknowledgement> acknowledgements)
    {
        foreach (var (first, last, type) in acknowledgements)
        {
            Interlocked.Add(ref _acknowledged[(int)type], last - first + 1);
        }
    }

    public void OnExpired(long records)
    {
        if (records > 0)
        {
            Interlocked.Add(ref _expired, records);
        }
    }

    public void Declare(Instruments instruments, ShareSessions sessions, SharePartitions partitions)
    {
        instruments.Gauge("kafka.server.sharesessioncache.sharesessionscount", "Open share sessions.", () => sessions.Count);
        instruments.Totals(
            "kafka.server.sharegroupmetrics.recordacknowledgements",
            "Records that share consumers have acknowledged.",
            () => Enum.GetValues<AcknowledgeType>()
                .Select(type => (Type: type, Count: Interlocked.Read(ref _acknowledged[(int)type])))
                .Where(static total => total.Count > 0)
                .Select(static total => Instruments.Series(total.Count, "ack_type", total.Type.ToString())));
        instruments.Total("kafka.server.sharepartitionmetrics.acquisitionlocktimeout", "Records whose lock has expired.", () => Interlocked.Read(ref _expired));
        instruments.Gauges("barnabas.share.records.acquired", "Records that share consumers hold.", () => Observe(static queue => queue.Acquired));
        instruments.Gauges(
            "barnabas.share.partition.full", "1 while the limit of records in flight is reached.", () => Observe(static queue => queue.IsFull ? 1 : 0));
        instruments.Gauges(
            "barnabas.share.dead_letters.stuck",
            "Records that wait because a dead letter cannot be written.",
            () => Observe(static queue => queue.DeadLetterProblem is null ? 0 : queue.Archiving));

        IEnumerable<Measurement<long>> Observe(Func<QueueStatus, long> read) => partitions.Describe(null).Select(
            queue => new Measurement<long>(read(queue), new("group", queue.Group), new("topic", queue.Topic), new("partition", queue.Partition)));
    }
}
