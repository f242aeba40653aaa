using System.Diagnostics;
using System.Diagnostics.Metrics;
using Barnabas.Client.Configuration;
using Barnabas.Client.Consuming;
using Barnabas.Client.Telemetry;

namespace Barnabas.Client.Hosting.Telemetry;

/// <summary>
/// Records a span and a duration for each batch or record that a handler processes, by OpenTelemetry's conventions. Thread-safe.
/// </summary>
internal sealed class ProcessTelemetry : IDisposable
{
    private const string Process = "process";
    private const string ErrorType = "error.type";

    private readonly ActivitySource _source = new(HostingTelemetry.ActivitySourceName);
    private readonly Meter _meter = new(HostingTelemetry.MeterName);
    private readonly Histogram<double> _duration;
    private readonly ClientOptions _options;
    private readonly string _group;
    private readonly ServerTags _server;

    public ProcessTelemetry(ClientOptions options, string group)
    {
        (_options, _group) = (options, group);
        _server = new ServerTags(options.BootstrapServers);
        _duration = _meter.CreateHistogram(
            "messaging.process.duration", "s", "How long handlers take to process a batch.", advice: HistogramBuckets.Seconds);
    }

    /// <summary>Whether anybody listens to the spans or the durations.</summary>
    public bool IsEnabled => _source.HasListeners() || _duration.Enabled;

    /// <summary>Runs the handler within a span. The handler's exceptions are passed on.</summary>
    /// <param name="records">The span links to their senders.</param>
    /// <param name="handle">Calls the handler.</param>
    /// <param name="parent">The record whose trace and baggage the span continues; null for a batch, which has many.</param>
    public async Task RunAsync<TKey, TValue>(ConsumerRecords<TKey, TValue> records, Func<Task> handle, ConsumerRecord<TKey, TValue>? parent = null)
    {
        if (!IsEnabled)
        {
            await handle().ConfigureAwait(false);
            return;
        }

        TagList tags = TagsOf(records, out string name);
        long start = _options.Time.GetTimestamp();
        using Activity? activity = Begin(records, parent, name, tags);
        try
        {
            await handle().ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            tags.Add(ErrorType, failure.GetType().FullName);
            activity?.SetTag(ErrorType, failure.GetType().FullName);
            activity?.SetStatus(ActivityStatusCode.Error, failure.Message);
            throw;
        }
        finally
        {
            _duration.Record(_options.Time.GetElapsedTime(start).TotalSeconds, tags);
        }
    }

    public void Dispose()
    {
        _source.Dispose();
        _meter.Dispose();
    }

    private Activity? Begin<TKey, TValue>(ConsumerRecords<TKey, TValue> records, ConsumerRecord<TKey, TValue>? parent, string name, TagList tags)
    {
        if (!_source.HasListeners())
        {
            return null;
        }

        tags.Add("messaging.operation.type", Process);
        tags.Add("messaging.batch.message_count", records.Count);
        tags.Add("messaging.client.id", DefaultClientId.OfConsumer(_options));
        _server.AddTo(ref tags);
        if (records.Count == 1)
        {
            ConsumerRecord<TKey, TValue> only = records.First();
            tags.Add(MessagingTags.Partition, MessagingTags.PartitionId(only.Partition));
            tags.Add(MessagingTags.Offset, only.Offset);
        }

        Activity? activity = _source.StartActivity(name, ActivityKind.Consumer, parent?.TraceContext ?? default, tags, RecordLinks.Of(records));
        if (activity is not null && parent is not null)
        {
            foreach (var (key, value) in RecordTraceContext.ReadBaggage(parent.Headers))
            {
                activity.AddBaggage(key, value);
            }
        }

        return activity;
    }

    private TagList TagsOf<TKey, TValue>(ConsumerRecords<TKey, TValue> records, out string name)
    {
        var tags = new TagList { { "messaging.system", "kafka" }, { "messaging.operation.name", Process }, { "messaging.consumer.group.name", _group } };
        string[] topics = [.. records.Select(static record => record.Topic).Distinct(StringComparer.Ordinal)];
        name = Process;
        if (topics is [string only])
        {
            name = $"{Process} {only}";
            tags.Add("messaging.destination.name", only);
        }

        return tags;
    }
}
