using System.Diagnostics.Metrics;
using Barnabas.Broker.History;
using Barnabas.Broker.Metrics;
using Barnabas.Coordination.Sharing;
using Barnabas.Protocol.Diagnostics;
using Barnabas.Storage.Records;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Sharing;

/// <summary>
/// Every record that a share group gives up on passes through here, to be logged, counted, and shown by
/// <c>barnabas why</c>. Thread-safe.
/// </summary>
internal sealed partial class GiveUps(NodeHistory history, TimeProvider time, ILogger logger)
{
    /// <summary>Beyond this, the counter that has been quiet the longest is forgotten.</summary>
    private const int MaxSeries = 1000;

    private readonly Lock _gate = new();
    private readonly Dictionary<Series, Total> _totals = [];
    private long _reports;

    public void Declare(Instruments instruments) => instruments.Totals(
        "barnabas.share.records.given_up", "Records that a share group has dropped, or written as dead letters.", Observe);

    public void Report(string group, TopicPartition partition, GivenUp records, bool isDeadLetter)
    {
        if (records.Count <= 0)
        {
            return;
        }

        var (label, cause) = records.Reason switch
        {
            GiveUpReason.Rejected => ("rejected", "rejected by a consumer"),
            GiveUpReason.Operator => ("operator", "given up by an operator"),
            GiveUpReason.DeliveryLimit => ("delivery_limit", "share.delivery.count.limit was reached"),
            _ => ("expired", "deleted from the topic before being settled"),
        };
        string remedy = (isDeadLetter, records.Reason) switch
        {
            (true, _) or (_, GiveUpReason.Operator) => "",
            (_, GiveUpReason.Expired) => ". Add consumers, or raise the topic's retention",
            _ => ". To keep such records, set the group's errors.deadletterqueue.topic.name",
        };
        string verb = isDeadLetter ? "dead-lettered" : "dropped";
        string what = records.Count == 1
            ? $"the record at offset {records.First}"
            : $"{records.Count} records at offsets {records.First} to {records.Last}";
        history.OnGivenUp(group, partition, $"{verb} {what}: {cause}{remedy}");

        var series = new Series(group, partition.Topic, label, isDeadLetter ? "dead_letter" : "dropped");
        var (total, warns) = Count(series, records.Count);
        var level = warns ? LogLevel.Warning : LogLevel.Debug;
        LogGivenUp(logger, level, group, verb, records.Count, partition, records.First, cause, remedy, total);
    }

    private (long Total, bool Warns) Count(Series series, long records)
    {
        lock (_gate)
        {
            if (!_totals.TryGetValue(series, out var total))
            {
                if (_totals.Count >= MaxSeries)
                {
                    _totals.Remove(_totals.MinBy(static pair => pair.Value.LastReport).Key);
                }

                total = new Total(time);
                _totals.Add(series, total);
            }

            total.Records += records;
            total.LastReport = ++_reports;
            return (total.Records, total.Warnings.TryPass());
        }
    }

    private List<Measurement<long>> Observe()
    {
        lock (_gate)
        {
            return [.. _totals.Select(static pair => new Measurement<long>(pair.Value.Records, pair.Key.Labels))];
        }
    }

    [LoggerMessage(
        Message = "Share group {Group} {Outcome} {Count} records of {Partition} from offset {Offset}: {Cause}{Remedy}. "
            + "That makes {Total} in this topic. Further ones are logged at DEBUG for a minute")]
    private static partial void LogGivenUp(
        ILogger logger,
        LogLevel level,
        string group,
        string outcome,
        long count,
        TopicPartition partition,
        long offset,
        string cause,
        string remedy,
        long total);

    private readonly record struct Series(string Group, string Topic, string Reason, string Outcome)
    {
        public KeyValuePair<string, object?>[] Labels =>
            [new("group", Group), new("topic", Topic), new("reason", Reason), new("outcome", Outcome)];
    }

    private sealed class Total(TimeProvider time)
    {
        public long Records { get; set; }

        public long LastReport { get; set; }

        public OnceAMinute Warnings { get; } = new(time);
    }
}
