using Barnabas.Client.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Client.Producing.Sending;

/// <summary>The outcome of a produce request: a response, or an error in its place, or neither with acks=0. Immutable.</summary>
internal readonly record struct ProduceOutcome(ProduceResponse? Response, KafkaException? Error)
{
    /// <summary>Whether the request was never sent, for lack of a connection, so that no broker has seen any of it.</summary>
    public bool IsUnsent { get; init; }
}
