using Barnabas.Client.Errors;
using Barnabas.Client.Producing.Accumulating;

namespace Barnabas.Client.Producing.Sending;

/// <summary>Something that happened outside the producer's loop and that the loop has to handle. Immutable.</summary>
internal readonly record struct LoopEvent(LoopEventKind Kind)
{
    public int Broker { get; init; }

    public ProduceCall? Call { get; init; }

    public ProduceOutcome Outcome { get; init; }

    public KafkaException? Error { get; init; }

    public ProducerIdentity Identity { get; init; }

    public UnsentRecord? Unsent { get; init; }

    public FlushRequest? Flush { get; init; }

    /// <summary>Whether partitions must be added to the next transaction explicitly (AddPartitionsToTxn).</summary>
    public bool Announces { get; init; }

    public IReadOnlyList<TopicPartition>? Partitions { get; init; }

    /// <summary>Completes when the event has taken effect; after a discard, when no batch or request of the transaction is left.</summary>
    public TaskCompletionSource? Done { get; init; }
}
