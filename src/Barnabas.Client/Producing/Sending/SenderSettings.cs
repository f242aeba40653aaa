using Barnabas.Protocol.Records;

namespace Barnabas.Client.Producing.Sending;

/// <summary>The options that the sender's machine uses. Immutable.</summary>
internal sealed record SenderSettings
{
    private const int MaxSuspectAfterMs = 2_100;
    private const long TakeAlongMs = 1;

    public SenderSettings(ProducerOptions options)
    {
        Acks = options.Acks;
        IsIdempotent = options.IsIdempotent;
        MaxInFlight = options.MaxInFlightRequestsPerConnection;
        MaxRequestSize = options.MaxRequestSize;
        LingerMs = options.EffectiveLingerMs;
        EarlyMs = options.IsLingerSet ? 0 : TakeAlongMs;
        // Without acknowledgements, the producer would not learn that a topic has refused a larger batch.
        MaxGrownBytes = options.IsBatchSizeSet || options.Acks == Acks.None
            ? 0
            : (int)Math.Min(BatchGrowth.MaxBytes, options.BufferMemory / BatchGrowth.BatchesInBuffer);
        DeliveryTimeoutMs = options.EffectiveDeliveryTimeoutMs;
        Retries = options.Retries;
        Codec = options.CompressionType;
        CompressionLevel = options.CompressionLevel;
        RequestTimeoutMs = options.RequestTimeoutMs;
        SuspectAfterMs = IsIdempotent ? Math.Min(options.SuspectAfterMs, MaxSuspectAfterMs) : MaxSuspectAfterMs;
        TransactionalId = options.TransactionalId;
        TransactionTimeoutMs = options.TransactionTimeoutMs;
        IsAdaptive = options.PartitionerAdaptivePartitioningEnable;
        AvailabilityTimeoutMs = options.PartitionerAvailabilityTimeoutMs;
    }

    public Acks Acks { get; }

    public bool IsIdempotent { get; }

    /// <summary>Whether batches belong to transactions.</summary>
    public bool IsTransactional => TransactionalId is not null;

    public string? TransactionalId { get; }

    public int TransactionTimeoutMs { get; }

    /// <summary>How long the broker may wait for the acknowledgements of the replicas.</summary>
    public int RequestTimeoutMs { get; }

    /// <summary>
    /// How long a broker may be silent before others are asked about it. Without idempotence that takes longer, because
    /// giving up on a response may duplicate its records.
    /// </summary>
    public int SuspectAfterMs { get; }

    public int MaxInFlight { get; }

    /// <summary>Whether only one batch is sent at a time, which preserves the order across retries even without sequence numbers.</summary>
    public bool KeepsOrderByWaiting => MaxInFlight == 1;

    public int MaxRequestSize { get; }

    public long LingerMs { get; }

    /// <summary>
    /// How long before the end of its linger a batch joins a request that leaves anyway. Taking younger batches too would
    /// save more requests, but they would be smaller and compress worse.
    /// </summary>
    public long EarlyMs { get; }

    /// <summary>The limit for a batch that grows under a backlog, uncompressed; 0 if batches do not grow.</summary>
    public int MaxGrownBytes { get; }

    /// <summary>
    /// How many batches in flight a grown one replaces. Without sequence numbers, a batch could overtake one that is too large,
    /// so a grown batch is always sent alone.
    /// </summary>
    public int ReplacedBatches => IsIdempotent ? 1 : MaxInFlight;

    /// <summary>Batches grow only while responses come within this time.</summary>
    public int PromptMs => RequestTimeoutMs / BatchGrowth.PromptDivisor / ReplacedBatches;

    public long DeliveryTimeoutMs { get; }

    public int Retries { get; }

    public CompressionCodec Codec { get; }

    public int? CompressionLevel { get; }

    public bool IsAdaptive { get; }

    public long AvailabilityTimeoutMs { get; }
}
