using Barnabas.Protocol.Errors;

namespace Barnabas.Storage.Producers;

/// <summary>
/// Transactions that are verified with their coordinator before their first records are appended. If the transaction ends while the response is in flight, the
/// response is stale: records that follow the marker would open a hanging transaction. Guarded by the log's append lock.
/// </summary>
internal sealed class TransactionAdmissions
{
    private readonly Dictionary<long, Verification> _applicants = [];
    private long _lastTicket;

    /// <summary>From now on the producer can open a transaction only after verification.</summary>
    public void Require(long producerId, long now) => Touch(producerId, now);

    /// <summary>Starts verifying a producer's transaction. Returns the ticket for <see cref="Admit"/>.</summary>
    public long Ask(long producerId, short epoch, int firstSequence, long now)
    {
        var epochs = Touch(producerId, now).Epochs;
        if (!epochs.TryGetValue(epoch, out var admission))
        {
            epochs[epoch] = admission = new(++_lastTicket);
        }

        admission.LowestSequence = Math.Min(admission.LowestSequence, firstSequence);
        return admission.Ticket;
    }

    /// <summary>
    /// Records that the coordinator has verified the transaction. Returns false if a transaction has ended in the meantime, so that it must be verified again.
    /// </summary>
    public bool Admit(long producerId, long ticket)
    {
        var admission = _applicants.GetValueOrDefault(producerId)?.Epochs.Values.FirstOrDefault(asked => asked.Ticket == ticket);
        admission?.HasConsent = true;
        return admission is not null;
    }

    /// <summary>
    /// Checks the first batch of a transaction. A producer for which no verification was requested may write, so that a log can be used without a coordinator.
    /// </summary>
    public ProducerCheck Check(long producerId, short epoch, int firstSequence, bool isKnown)
    {
        if (!_applicants.TryGetValue(producerId, out var applicant))
        {
            return ProducerCheck.Accepted;
        }

        if (applicant.Epochs.GetValueOrDefault(epoch) is not { HasConsent: true } admission)
        {
            return ProducerCheck.Refused(ErrorCode.InvalidTxnState, $"The records of producer {producerId} in epoch {epoch} belong to no transaction that its coordinator knows.");
        }

        // An unknown producer may begin at any sequence number, so its second batch could overtake a first one that has to be retried.
        return !isKnown && firstSequence > admission.LowestSequence
            ? ProducerCheck.Refused(
                ErrorCode.OutOfOrderSequenceNumber, $"The first records of producer {producerId} have the sequence number {firstSequence}, not {admission.LowestSequence}.")
            : ProducerCheck.Accepted;
    }

    /// <summary>Called when a transaction has ended here. It may be the previous one, whose marker arrives late.</summary>
    public void OnEnded(long producerId) => _applicants.GetValueOrDefault(producerId)?.Epochs.Clear();

    /// <summary>Forgets producers that have been idle for a long time.</summary>
    public void Expire(long now, long expirationMs)
    {
        foreach (var (id, applicant) in _applicants)
        {
            if (now - applicant.AskedAt >= expirationMs)
            {
                _applicants.Remove(id);
            }
        }
    }

    private Verification Touch(long producerId, long now)
    {
        if (!_applicants.TryGetValue(producerId, out var applicant))
        {
            _applicants[producerId] = applicant = new();
        }

        applicant.AskedAt = now;
        return applicant;
    }

    private sealed class Verification
    {
        /// <summary>By epoch, so that a late request of a fenced producer cannot displace that of its successor.</summary>
        public Dictionary<short, Admission> Epochs { get; } = [];

        public long AskedAt { get; set; }
    }

    private sealed class Admission(long ticket)
    {
        public long Ticket => ticket;

        public int LowestSequence { get; set; } = int.MaxValue;

        public bool HasConsent { get; set; }
    }
}
