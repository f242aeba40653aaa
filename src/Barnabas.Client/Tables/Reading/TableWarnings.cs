using Barnabas.Client.Errors;
using Barnabas.Protocol.Diagnostics;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Tables.Reading;

/// <summary>Logs each kind of a table's recurring problems at most once a minute. Thread-safe.</summary>
internal sealed class TableWarnings(string topic, TimeProvider time, ILogger logger)
{
    /// <summary>Leaves room for the garbage collector, and for an index that doubles.</summary>
    private const double MaxHeapShare = 0.75;

    private readonly OnceAMinute _withoutKey = new(time);
    private readonly OnceAMinute _unreadable = new(time);
    private readonly OnceAMinute _split = new(time);
    private readonly OnceAMinute _forgotten = new(time);
    private readonly OnceAMinute _failed = new(time);
    private readonly OnceAMinute _stale = new(time);
    private readonly OnceAMinute _nearlyFull = new(time);
    private readonly OnceAMinute _lowMemory = new(time);

    public void OnRecordWithoutKey(TopicPartition partition, long offset)
    {
        if (_withoutKey.TryPass())
        {
            TableLog.WithoutKey(logger, partition, offset);
        }
    }

    public void OnUnreadable(RecordDeserializationException failure)
    {
        if (_unreadable.TryPass())
        {
            TableLog.Unreadable(logger, failure.InnerException, failure.TopicPartition, failure.Offset);
        }
    }

    public void OnSplitKeys()
    {
        if (_split.TryPass())
        {
            TableLog.SplitKeys(logger, topic);
        }
    }

    public void OnTombstonesForgotten()
    {
        if (_forgotten.TryPass())
        {
            TableLog.TombstonesForgotten(logger, topic);
        }
    }

    public void OnFailure(KafkaException failure)
    {
        if (_failed.TryPass())
        {
            TableLog.WillRetry(logger, topic, failure.Message);
        }
    }

    /// <summary>Only a warning, because the rest of the process may be what fills the heap.</summary>
    public void OnGrown(long tableBytes, long heapBytes, long maxHeapBytes)
    {
        if (maxHeapBytes > 0 && heapBytes > MaxHeapShare * maxHeapBytes && _lowMemory.TryPass())
        {
            TableLog.LowMemory(logger, topic, tableBytes, heapBytes, maxHeapBytes);
        }
    }

    /// <summary>For a program without a health check.</summary>
    public void Review(KafkaTableStatus status, KafkaTableOptions options)
    {
        if (status.Staleness > options.MaxStaleness && _stale.TryPass())
        {
            TableLog.Stale(logger, status.Problem);
        }

        if (options.IsNearlyFull(status.Bytes) && _nearlyFull.TryPass())
        {
            TableLog.NearlyFull(logger, topic, status.Bytes, options.MaxBytes);
        }
    }
}
