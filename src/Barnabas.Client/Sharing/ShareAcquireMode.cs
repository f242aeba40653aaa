namespace Barnabas.Client.Sharing;

/// <summary><c>share.acquire.mode</c>: how strictly a fetch keeps to <c>max.poll.records</c> (KIP-1206).</summary>
public enum ShareAcquireMode
{
    /// <summary>Each broker hands out whole record batches, even beyond the limit. This has the highest throughput.</summary>
    BatchOptimized,

    /// <summary>The consumer acquires no more than the limit from all brokers together. Brokers before Kafka 4.2 hand out whole batches anyway.</summary>
    RecordLimit,
}
