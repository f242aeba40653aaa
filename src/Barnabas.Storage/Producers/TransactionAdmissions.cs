using Barnabas.Protocol.Errors;
using Barnabas.Storage.Context;

namespace Barnabas.Storage.Producers;

/// <summary>
/// Transactions that are verified with their coordinator before their first records are appended. If the transaction ends while the response is in flight, the
/// response is stale: records that follow the marker would open a hanging transaction. Guarded by the log's append lock.
/// </summary>
internal sealed class TransactionAdmissions(ProducerCounts counts)
{
    /// <summary>By producer and epoch, so that a late request of a fenced producer cannot displace that of its successor.</summary>
    private readonly Dictionary<long, Dictionary<short, Admission>> _applicants = [];
    private long _lastTicket;
    private bool _isRequired;

    /// <summary>A client can invent any number of these, so each counts as a producer. Coordinators limit the verified ones.</summary>
    public int UnverifiedCount { get; private set; }

    /// <summary>When each unverified transaction was last asked for.</summary>
    public IEnumerable<long> IdleTimes => Unverified.Select(static admission => admission.AskedAt);

    /// <summary>
    /// Avoids <c>_applicants.Values</c>, which stores a new object in the dictionary. One check of thousands of idle logs would make
    /// the next collections long.
    /// </summary>
    private IEnumerable<Admission> All => _applicants.Count == 0 ? [] : _applicants.SelectMany(static epochs => epochs.Value.Values);

    private IEnumerable<Admission> Unverified => All.Where(static admission => !admission.HasConsent);

    /// <summary>From now on a transaction opens only after verification, so forgetting one never lets its records in.</summary>
    public void Require() => _isRequired = true;

    /// <summary>Starts verifying a producer's transaction. Returns the ticket for <see cref="Admit"/>.</summary>
    public long Ask(long producerId, short epoch, int firstSequence, long now)
    {
        if (!_applicants.TryGetValue(producerId, out var epochs))
        {
            epochs = [];
            _applicants[producerId] = epochs;
        }

        if (!epochs.TryGetValue(epoch, out var admission))
        {
            admission = new Admission(producerId, epoch, ++_lastTicket);
            epochs[epoch] = admission;
            CountUnverified(1);
        }

        admission.AskedAt = now;
        admission.LowestSequence = Math.Min(admission.LowestSequence, firstSequence);
        return admission.Ticket;
    }

    /// <summary>
    /// Records that the coordinator has verified the transaction. Returns false if a transaction has ended in the meantime, so that it must be verified again.
    /// </summary>
    public bool Admit(long producerId, long ticket)
    {
        var admission = _applicants.GetValueOrDefault(producerId)?.Values.FirstOrDefault(asked => asked.Ticket == ticket);
        if (admission is { HasConsent: false })
        {
            admission.HasConsent = true;
            CountUnverified(-1);
        }

        return admission is not null;
    }

    /// <summary>
    /// Checks the first batch of a transaction. Until a verification is required, any producer may write, so that a log can be used without a coordinator.
    /// </summary>
    public ProducerCheck Check(long producerId, short epoch, int firstSequence, bool isKnown)
    {
        if (!_isRequired)
        {
            return ProducerCheck.Accepted;
        }

        if (Find(producerId, epoch) is not { HasConsent: true } admission)
        {
            return ProducerCheck.Refused(ErrorCode.InvalidTxnState, $"The records of producer {producerId} in epoch {epoch} belong to no transaction that its coordinator knows.");
        }

        // An unknown producer may begin at any sequence number, so its second batch could overtake a first one that has to be retried.
        return !isKnown && firstSequence > admission.LowestSequence
            ? ProducerCheck.Refused(
                ErrorCode.OutOfOrderSequenceNumber, $"The first records of producer {producerId} have the sequence number {firstSequence}, not {admission.LowestSequence}.")
            : ProducerCheck.Accepted;
    }

    /// <summary>Called when a transaction's first records have been appended.</summary>
    public void OnOpened(long producerId, short epoch)
    {
        if (Find(producerId, epoch) is { } admission)
        {
            Remove([admission]);
        }
    }

    /// <summary>Called when a transaction has ended here. It may be the previous one, whose marker arrives late.</summary>
    /// <param name="producerId">The transaction's producer.</param>
    /// <param name="nextEpoch">
    /// The marker's epoch, if that is known to be above the transaction's (transaction.version 2). Verifications from that
    /// epoch on belong to later transactions, and stay valid. Nothing is above the highest epoch.
    /// </param>
    public void OnEnded(long producerId, short? nextEpoch)
    {
        if (_applicants.TryGetValue(producerId, out var epochs))
        {
            Remove([.. epochs.Values.Where(one => nextEpoch is null || one.Epoch < nextEpoch || one.Epoch == short.MaxValue)]);
        }
    }

    /// <summary>Forgets producers that have been idle for a long time.</summary>
    public void Expire(long now, long expirationMs) => Remove([.. All.Where(admission => now - admission.AskedAt >= expirationMs)]);

    /// <summary>Forgets the oldest unverified transactions, but none asked for after <paramref name="until"/>. Returns how many.</summary>
    public int Evict(int count, long until)
    {
        Admission[] oldest = [.. Unverified.Where(one => one.AskedAt <= until).OrderBy(static one => (one.AskedAt, one.Ticket)).Take(count)];
        Remove(oldest);
        _applicants.TrimExcess();
        foreach (Dictionary<short, Admission> epochs in _applicants.Values)
        {
            epochs.TrimExcess();
        }

        return oldest.Length;
    }

    private Admission? Find(long producerId, short epoch) => _applicants.GetValueOrDefault(producerId)?.GetValueOrDefault(epoch);

    private void Remove(ReadOnlySpan<Admission> admissions)
    {
        foreach (Admission admission in admissions)
        {
            Dictionary<short, Admission> epochs = _applicants[admission.ProducerId];
            epochs.Remove(admission.Epoch);
            if (epochs.Count == 0)
            {
                _applicants.Remove(admission.ProducerId);
            }

            if (!admission.HasConsent)
            {
                CountUnverified(-1);
            }
        }
    }

    /// <summary>A verification that succeeds cancels its own growth, so ordinary transactions never make the node recount.</summary>
    private void CountUnverified(int change)
    {
        UnverifiedCount += change;
        counts.OnAdded(change);
    }

    private sealed class Admission(long producerId, short epoch, long ticket)
    {
        public long ProducerId => producerId;

        public short Epoch => epoch;

        public long Ticket => ticket;

        public long AskedAt { get; set; }

        public int LowestSequence { get; set; } = int.MaxValue;

        public bool HasConsent { get; set; }
    }
}
