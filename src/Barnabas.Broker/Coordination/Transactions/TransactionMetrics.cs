using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Barnabas.Broker.Partitions;
using Barnabas.Coordination.Transactions;
using Barnabas.Storage.Producers;

namespace Barnabas.Broker.Transactions;

/// <summary>The metrics of a broker's transactions, under Kafka's names, in the meter Barnabas.Transactions. Thread-safe.</summary>
internal sealed class TransactionMetrics : IDisposable
{
    public const string MeterName = "Barnabas.Transactions";

    /// <summary>The padding that Kafka adds to <c>transaction.max.timeout.ms</c> before it counts a transaction as late.</summary>
    private const long GraceMs = 5 * 60_000;

    private readonly ConcurrentDictionary<PendingMarkers, (int Leaderless, bool IsWritten)> _retried = new();
    private readonly Meter _meter;
    private readonly Histogram<long> _loadTime;
    private readonly Histogram<double> _verificationTime;
    private readonly Counter<long> _verificationFailures;

    public TransactionMetrics(string clusterId, int brokerId, PartitionTable partitions, int maxTimeoutMs, TimeProvider time)
    {
        _meter = new(MeterName, version: null, [new("cluster.id", clusterId), new("node.id", brokerId)]);
        _loadTime = _meter.CreateHistogram<long>(
            "partition-load-time", "ms", "Time to load a coordinator.");
        _verificationTime = _meter.CreateHistogram<double>(
            "VerificationTimeMs", "ms", "Time to check a write with its coordinator.");
        _verificationFailures = _meter.CreateCounter<long>(
            "VerificationFailureRate", "{partition}", "Partitions whose write the coordinator did not confirm.");
        _meter.CreateObservableGauge(
            "UnknownDestinationQueueSize", () => _retried.Values.Sum(static pending => pending.Leaderless), "{marker}", "Markers that wait for a leader.");
        _meter.CreateObservableGauge(
            "LogAppendRetryQueueSize", () => _retried.Values.Count(static pending => pending.IsWritten), "{transaction}", "Transactions whose completion could not be recorded yet.");
        _meter.CreateObservableGauge(
            "ProducerIdCount",
            () => Hosted().Sum(static partition => partition.Log.Producers.WriterCount),
            "{producer}",
            "Producer ids that the replicas remember.");
        _meter.CreateObservableGauge(
            "PartitionsWithLateTransactionsCount",
            () => Hosted().Count(HasLate),
            "{partition}",
            "Led partitions with an open transaction whose last record is older than transaction.max.timeout.ms plus five minutes.");

        IEnumerable<Partition> Hosted() => partitions.Topics.SelectMany(static topic => topic.Hosted);

        bool HasLate(Partition partition) =>
            partition.Role.IsLeader && partition.Log.Producers.InTransactionUnlessStalled() is [_, ..] open && open.Any(IsLate);

        bool IsLate(ActiveProducer producer) =>
            producer.LastTimestamp > 0 && time.GetUtcNow().ToUnixTimeMilliseconds() - producer.LastTimestamp > maxTimeoutMs + GraceMs;
    }

    public void OnLoaded(long milliseconds) => _loadTime.Record(milliseconds);

    public void OnVerified(TimeSpan duration, int refusedPartitions)
    {
        _verificationTime.Record(duration.TotalMilliseconds);
        _verificationFailures.Add(refusedPartitions);
    }

    /// <summary>Called when completing a transaction has to be retried: some markers are missing, or all are written and that is not recorded yet.</summary>
    public void OnRetry(PendingMarkers pending, int leaderless, bool isWritten) => _retried[pending] = (leaderless, isWritten);

    public void OnDone(PendingMarkers pending) => _retried.TryRemove(pending, out _);

    public void Dispose() => _meter.Dispose();
}
