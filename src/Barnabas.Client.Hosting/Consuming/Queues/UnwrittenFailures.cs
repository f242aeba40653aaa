using Barnabas.Client.Consuming;
using Barnabas.Client.Hosting.Consuming.DeadLettering;

namespace Barnabas.Client.Hosting.Consuming.Queues;

/// <summary>Remembers why jobs have failed whose dead letters are still to be written. The oldest are forgotten. Thread-safe.</summary>
internal sealed class UnwrittenFailures
{
    /// <summary>As many as may wait in one partition.</summary>
    internal const int MaxFailures = 10_000;

    private readonly Lock _gate = new();
    private readonly OrderedDictionary<(TopicPartition, long Offset, long Timestamp), RecordFailure> _failures = [];

    public RecordFailure? Of(ConsumerRecord<byte[]?, byte[]?> record)
    {
        lock (_gate)
        {
            return _failures.GetValueOrDefault(KeyOf(record));
        }
    }

    public void Add(ConsumerRecord<byte[]?, byte[]?> record, RecordFailure failure)
    {
        lock (_gate)
        {
            _failures[KeyOf(record)] = failure;
            if (_failures.Count > MaxFailures)
            {
                _failures.RemoveAt(0);
            }
        }
    }

    public void Remove(ConsumerRecord<byte[]?, byte[]?> record)
    {
        lock (_gate)
        {
            _failures.Remove(KeyOf(record));
        }
    }

    /// <summary>The timestamp tells the records of a recreated topic from the earlier ones.</summary>
    private static (TopicPartition, long, long) KeyOf(ConsumerRecord<byte[]?, byte[]?> record) =>
        (record.TopicPartition, record.Offset, record.Timestamp);
}
