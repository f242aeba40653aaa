using Barnabas.Client.Errors;
using Barnabas.Network.Brokers;

namespace Barnabas.Client.Producing.Sending;

/// <summary>
/// Manages the producer's id and epoch: requests an id when it is needed, and moves to the next epoch without a request (KIP-360). Pure logic without I/O;
/// owned by the sender's machine.
/// </summary>
internal sealed class ProducerIdentityTracker(Backoff backoff)
{
    private bool _isAsking;
    private int _failures;
    private long _notBeforeMs;

    public ProducerIdentity Current { get; private set; } = ProducerIdentity.None;

    /// <summary>Why the last request for a producer id failed; null if it succeeded or there was none.</summary>
    public KafkaException? Failure { get; private set; }

    /// <summary>Requests a producer id if there is none. Called while there are batches to send.</summary>
    public void Poll(long nowMs, SenderActions actions)
    {
        if (Current.IsKnown || _isAsking)
        {
            return;
        }

        if (_notBeforeMs > nowMs)
        {
            actions.WakeBy(_notBeforeMs);
            return;
        }

        _isAsking = true;
        actions.RequestProducerId = true;
    }

    public void OnAnswer(ProducerIdentity identity)
    {
        _isAsking = false;
        _failures = 0;
        Failure = null;
        Current = identity;
    }

    public void OnFailure(KafkaException error, long nowMs)
    {
        Failure = new(error.Code, $"No producer id: {error.Message}", error);
        _isAsking = false;
        _notBeforeMs = nowMs + backoff.After(++_failures);
    }

    /// <summary>Moves to the next epoch. Returns none if the epochs are used up, so that a new id has to be requested first.</summary>
    public ProducerIdentity Bump() => Current = Current.Next();
}
