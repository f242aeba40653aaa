using System.Diagnostics;
using System.Diagnostics.Metrics;
using Barnabas.Client.Producing.Sending;
using Barnabas.Client.Records;
using Barnabas.Client.Telemetry;
using Barnabas.Network.Brokers;

namespace Barnabas.Client.Producing;

/// <summary>
/// Spans and metrics of a producer in OpenTelemetry's conventions: a span for each record, and metrics for each batch. Disposed with the producer. Thread-safe.
/// </summary>
internal sealed class ProducerTelemetry : IDisposable
{
    private const string Send = "send";

    private readonly ActivitySource _source = new(KafkaTelemetry.ActivitySourceName, ClientSoftware.Version);
    private readonly Meter _meter = new(KafkaTelemetry.MeterName, ClientSoftware.Version);
    private readonly Counter<long> _sent;
    private readonly Histogram<double> _duration;
    private readonly string _clientId;
    private readonly ServerTags _server;

    public ProducerTelemetry(ProducerOptions options)
    {
        _clientId = options.ClientId;
        _server = new ServerTags(options.BootstrapServers);
        _sent = _meter.CreateCounter<long>("messaging.client.sent.messages", "{message}", "Records that were delivered or failed.");
        _duration = _meter.CreateHistogram(
            "messaging.client.operation.duration",
            "s",
            "Time from the first record of a batch to the batch's outcome.",
            advice: HistogramBuckets.Seconds);
    }

    /// <summary>
    /// Starts the span of a record, and adds its trace context to the record's headers. Returns the receiver to use from here on, which ends the span.
    /// </summary>
    public object? Begin<TKey, TValue>(ref ProducerRecord<TKey, TValue> record, object? receiver)
    {
        return _source.HasListeners() ? Trace(ref record, receiver) : receiver;
    }

    /// <summary>Ends the span of a record that failed before it was buffered.</summary>
    public static void Fail<TKey, TValue>(ProducerRecord<TKey, TValue> record, object? receiver, Exception failure) =>
        (receiver as TracedSend)?.End(new(new(record.Topic, record.Partition ?? RecordMetadata.UnknownPartition), RecordMetadata.UnknownOffset, -1, -1, -1), failure);

    public void OnEnded(in CompletedBatch ended, long nowMs)
    {
        if (!_sent.Enabled && !_duration.Enabled)
        {
            return;
        }

        TopicPartition partition = ended.Batch.Queue.Partition;
        TagList tags = TagsOf(partition.Topic);
        tags.Add(MessagingTags.Partition, MessagingTags.PartitionId(partition.Partition));
        if (ended.Error is not null)
        {
            tags.Add(MessagingTags.ErrorType, TracedSend.ErrorType(ended.Error));
        }

        _sent.Add(ended.Batch.Count, tags);
        tags.Add(MessagingTags.OperationType, Send);
        _duration.Record((nowMs - ended.Batch.CreatedMs) / 1000.0, tags);
    }

    public void Dispose()
    {
        _source.Dispose();
        _meter.Dispose();
    }

    private static TagList TagsOf(string topic) =>
    [
        MessagingTags.System,
        MessagingTags.Tag(MessagingTags.OperationName, Send),
        MessagingTags.Tag(MessagingTags.Destination, topic),
    ];

    private object? Trace<TKey, TValue>(ref ProducerRecord<TKey, TValue> record, object? receiver)
    {
        // The application may have put a trace context into the headers already. It is kept, and the span links to it.
        ActivityContext? made = record.Headers is null ? null : RecordTraceContext.Read(record.Headers);
        Activity? current = Activity.Current;
        TagList tags = TagsOf(record.Topic);
        tags.Add(MessagingTags.OperationType, Send);
        tags.Add(MessagingTags.ClientId, _clientId);
        _server.AddTo(ref tags);
        Activity? activity = _source.StartActivity(
            $"{Send} {record.Topic}", ActivityKind.Producer, default(ActivityContext), tags, made is { } context ? [new(context)] : null);
        if (activity is null)
        {
            return receiver;
        }

        // The span outlives this call, so it must not stay the caller's current activity.
        Activity.Current = current;
        if (record.Key is string key)
        {
            activity.SetTag(MessagingTags.Key, key);
        }

        if (record.Value is null)
        {
            activity.SetTag(MessagingTags.Tombstone, true);
        }

        if (made is null)
        {
            record = record with { Headers = RecordTraceContext.Write(activity, record.Headers) };
        }

        return new TracedSend(activity, receiver);
    }
}
