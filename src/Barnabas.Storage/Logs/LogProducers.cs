using Barnabas.Storage.Producers;

namespace Barnabas.Storage.Logs;

/// <summary>The producers that a log remembers, for callers that do not hold the append lock. Thread-safe.</summary>
internal sealed class LogProducers(LogState state, LogAppends appends)
{
    /// <summary>How many producers the log remembers. Read without the lock, so it may be slightly out of date.</summary>
    public int Count => state.Producers.Count;

    /// <summary>Like <see cref="Count"/>, but without the producers whose first transaction is still being verified.</summary>
    public int WriterCount => state.Producers.Producers.Count;

    public IReadOnlyList<ActiveProducer> Active()
    {
        lock (state.AppendLock)
        {
            return Describe(state.Producers.Producers.Values);
        }
    }

    /// <summary>The producers with an open transaction. For metrics, which must not wait for a disk: empty while writes hang.</summary>
    public ActiveProducer[] InTransactionUnlessStalled() =>
        state.Producers.HasOpenTransactions ? UnlessStalled(() => Describe(state.Producers.InTransaction)) ?? [] : [];

    /// <summary>
    /// Returns null if a producer has a transaction open here; its next records need no further check. Otherwise the transaction must be verified with its
    /// coordinator, and the returned ticket passed to <see cref="AdmitTransaction"/>.
    /// </summary>
    public long? AskForTransaction(long producerId, short epoch, int firstSequence)
    {
        lock (state.AppendLock)
        {
            return state.Producers.AskForTransaction(producerId, epoch, firstSequence, state.Context.Now);
        }
    }

    /// <summary>
    /// Admits the first records of a verified transaction. Returns false if a transaction has ended in the meantime, so that it must be verified again.
    /// </summary>
    public bool AdmitTransaction(long producerId, long ticket)
    {
        lock (state.AppendLock)
        {
            return state.Producers.Admissions.Admit(producerId, ticket);
        }
    }

    /// <inheritdoc cref="ProducerStateManager.IdleTimes"/>
    public long[] IdleTimes() => UnlessStalled(() => state.Producers.IdleTimes(state.Context.Now)) ?? [];

    /// <summary>Whether the log checks this producer's sequence. Also false if finding out would mean waiting for the disk.</summary>
    public bool Knows(long producerId)
    {
        if (appends.Activity.WritesHang || !state.AppendLock.TryEnter(LogAppends.LockTimeoutMs))
        {
            return false;
        }

        bool isKnown = state.Producers.Producers.ContainsKey(producerId);
        state.AppendLock.Exit();
        return isKnown;
    }

    /// <summary>Whether this sequence is the next of a known producer. Also false if finding out would mean waiting for the disk.</summary>
    public bool Expects(long producerId, short epoch, int sequence)
    {
        if (appends.Activity.WritesHang || !state.AppendLock.TryEnter(LogAppends.LockTimeoutMs))
        {
            return false;
        }

        bool isExpected = state.Producers.Expects(producerId, epoch, sequence);
        state.AppendLock.Exit();
        return isExpected;
    }

    /// <summary>Does nothing while a write hangs.</summary>
    public void Evict(int count)
    {
        if (!appends.TryLockUnlessStalled())
        {
            return;
        }

        try
        {
            state.Producers.Evict(count);
        }
        finally
        {
            state.AppendLock.Exit();
        }
    }

    private static ActiveProducer[] Describe(IEnumerable<ProducerStateEntry> entries) =>
    [
        .. entries.Select(static entry => new ActiveProducer(
            entry.ProducerId, entry.Epoch, entry.LastSequence, entry.LastTimestamp, entry.CoordinatorEpoch, entry.CurrentTransactionFirstOffset)),
    ];

    /// <summary>Reads something under the append lock. Returns null instead of waiting for a write that hangs.</summary>
    private T? UnlessStalled<T>(Func<T> read)
        where T : class
    {
        if (!appends.TryLockUnlessStalled())
        {
            return null;
        }

        try
        {
            return read();
        }
        finally
        {
            state.AppendLock.Exit();
        }
    }
}
