using System.Diagnostics;
using System.Diagnostics.Metrics;
using Barnabas.Client.Hosting.Consuming.DeadLettering;
using Barnabas.Client.Hosting.Telemetry;
using Microsoft.Extensions.Logging;
using Record = Barnabas.Client.Consuming.ConsumerRecord<byte[]?, byte[]?>;

namespace Barnabas.Client.Hosting.Consuming.Polling;

/// <summary>Every record that a service retries, moves or gives up passes through here, to be logged and counted. Thread-safe.</summary>
internal sealed class RecordOutcomes : IDisposable
{
    private const string Unit = "{message}";

    private readonly Meter _meter = new(HostingTelemetry.MeterName);
    private readonly string _group;
    private readonly ILogger _logger;
    private readonly Counter<long> _retried;
    private readonly Counter<long> _deadLettered;
    private readonly Counter<long> _skipped;
    private readonly Counter<long> _unknown;

    public RecordOutcomes(string group, ILogger logger)
    {
        _group = group;
        _logger = logger;
        _retried = _meter.CreateCounter<long>("barnabas.service.retried.messages", Unit, "Failed attempts that are to be repeated.");
        _deadLettered = _meter.CreateCounter<long>("barnabas.service.dead_lettered.messages", Unit, "Records moved to a dead-letter topic.");
        _skipped = _meter.CreateCounter<long>("barnabas.service.skipped.messages", Unit, "Records passed without being handled or moved.");
        _unknown = _meter.CreateCounter<long>("barnabas.service.unknown_type.messages", Unit, "Attempts at records whose type has no handler.");
    }

    public void RetriedInPlace(Record record, RecordFailure failure, int attempts, TimeSpan backoff)
    {
        ConsumerServiceLog.RecordRetried(_logger, failure.Exception, attempts, record.TopicPartition, record.Offset, backoff);
        Count(_retried, 1, record.Topic, failure.Reason);
    }

    public void Released(Record record, RecordFailure failure, int attempts, TimeSpan backoff)
    {
        ConsumerServiceLog.RecordReleased(_logger, failure.Exception, attempts, record.TopicPartition, record.Offset, backoff);
        Count(_retried, 1, record.Topic, failure.Reason);
    }

    public void LeftInQueue(Record record, RecordFailure failure, int attempts, Exception refusal)
    {
        ConsumerServiceLog.RecordLeftInQueue(_logger, failure.Exception, attempts, record.TopicPartition, record.Offset, refusal.Message);
        Count(_retried, 1, record.Topic, failure.Reason);
    }

    /// <summary>Takes the topic of each record. The failure was logged before the handler was asked what to do.</summary>
    public void BatchRetried(IEnumerable<string> topics, RecordFailure failure)
    {
        foreach (var (topic, count) in topics.CountBy(static topic => topic))
        {
            Count(_retried, count, topic, failure.Reason);
        }
    }

    public void Moved(Record record, RecordFailure failure, int attempts, string target, bool isDeadLetter)
    {
        LogLevel level = isDeadLetter ? LogLevel.Error : LogLevel.Warning;
        ConsumerServiceLog.RecordMoved(_logger, level, failure.Exception, attempts, record.TopicPartition, record.Offset, target);
        Count(isDeadLetter ? _deadLettered : _retried, 1, record.Topic, failure.Reason);
    }

    public void Rejected(Record record, RecordFailure failure, int attempts)
    {
        ConsumerServiceLog.RecordRejected(_logger, failure.Exception, attempts, record.TopicPartition, record.Offset);
        Count(_skipped, 1, record.Topic, "rejected");
    }

    public void Skipped(TopicPartition partition, long first, long last, long count, SkipReason reason)
    {
        ConsumerServiceLog.Skipped(_logger, count, reason.Text, first == last ? $"{partition}@{first}" : $"{partition}@{first}..{last}");
        Count(_skipped, count, partition.Topic, reason.Name);
    }

    public void UnknownType(string topic, bool isSkipped) => Count(_unknown, 1, topic, isSkipped ? "skipped" : "failed");

    public void Dispose() => _meter.Dispose();

    private void Count(Counter<long> counter, long count, string topic, string reason) => counter.Add(count, new TagList
    {
        { "messaging.consumer.group.name", _group },
        { "messaging.destination.name", topic },
        { "barnabas.reason", reason },
    });
}
