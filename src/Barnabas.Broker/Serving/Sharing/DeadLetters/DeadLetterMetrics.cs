using System.Diagnostics.Metrics;
using Barnabas.Broker.Metrics;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Diagnostics;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Sharing.DeadLetters;

/// <summary>Counts the dead letters of each group, and logs why they fail. A group is forgotten when it no longer names a topic. Thread-safe.</summary>
internal sealed partial class DeadLetterMetrics(Func<MetadataImage> image, TimeProvider time, ILogger logger)
{
    private const string Prefix = "kafka.server.sharegroupmetrics.deadletterqueue";

    private readonly Lock _gate = new();
    private readonly Dictionary<string, Counts> _groups = new(StringComparer.Ordinal);

    public void Declare(Instruments instruments)
    {
        instruments.Totals($"{Prefix}recordcount", "Dead letters written.", () => Series(static counts => counts.Records));
        instruments.Totals($"{Prefix}totalproducerequests", "Batches of dead letters sent.", () => Series(static counts => counts.Requests));
        instruments.Totals($"{Prefix}failedproducerequests", "Batches of dead letters that failed.", () => Series(static counts => counts.Failures));
    }

    public void OnProduced(string groupId, int records, bool isWritten)
    {
        lock (_gate)
        {
            var counts = Of(groupId);
            counts.Requests++;
            counts.Records += isWritten ? records : 0;
            counts.Failures += isWritten ? 0 : 1;
        }
    }

    /// <summary>Logs at most one failure a minute for each group, because all its partitions keep retrying.</summary>
    public void OnFailed(string groupId, string cause, Exception? error)
    {
        lock (_gate)
        {
            if (!Of(groupId).Warnings.TryPass())
            {
                return;
            }
        }

        LogFailed(logger, error, groupId, cause);
    }

    private Counts Of(string groupId)
    {
        if (!_groups.TryGetValue(groupId, out var counts))
        {
            ForgetDisabled();
            _groups.Add(groupId, counts = new Counts(time));
        }

        return counts;
    }

    private List<Measurement<long>> Series(Func<Counts, long> read)
    {
        lock (_gate)
        {
            ForgetDisabled();
            return [.. _groups.Select(group => Instruments.Series(read(group.Value), "group", group.Key))];
        }
    }

    private void ForgetDisabled()
    {
        var current = image();
        foreach (string groupId in _groups.Keys.Where(groupId => DeadLetterSettings.TopicOf(groupId, current) is null))
        {
            _groups.Remove(groupId);
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "Share group {GroupId} keeps its dead letters, and will retry: {Cause}")]
    private static partial void LogFailed(ILogger logger, Exception? error, string groupId, string cause);

    private sealed class Counts(TimeProvider time)
    {
        public long Records { get; set; }

        public long Requests { get; set; }

        public long Failures { get; set; }

        public OnceAMinute Warnings { get; } = new(time);
    }
}
