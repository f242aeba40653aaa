namespace Barnabas.Client.Consuming;

/// <summary>
/// Counts and traces the records that a <c>ReadAllAsync</c> loop yielded one by one, as if one poll had returned them. For the loop's thread.
/// </summary>
internal sealed class YieldedRecords<TKey, TValue>(ConsumerTelemetry telemetry, ConsumerMetrics metrics, TimeProvider time)
{
    private List<ConsumerRecord<TKey, TValue>>? _records;
    private int _count;
    private long _waited;

    /// <summary>The loop has records again after a wait.</summary>
    /// <param name="start">Timestamp of the start of the wait.</param>
    public void Begin(long start)
    {
        _waited = time.GetTimestamp() - start;
        _records = telemetry.IsOn ? [] : null;
    }

    public void Add(ConsumerRecord<TKey, TValue> record)
    {
        _count++;
        _records?.Add(record);
    }

    /// <summary>Reports the records since the last report to metrics and tracing.</summary>
    public void Report()
    {
        if (_count > 0)
        {
            metrics.OnPolled(_count);
        }

        if (_records is { Count: > 0 } records)
        {
            telemetry.OnPolled(new ConsumerRecords<TKey, TValue>(records), time.GetTimestamp() - _waited);
        }

        _count = 0;
        _records = null;
    }
}
