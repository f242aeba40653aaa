using Barnabas.Coordination.Runtime;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.TransactionRecords;

namespace Barnabas.Coordination.Transactions;

/// <summary>
/// Aborts transactions that take too long, and forgets transactional ids that have long been unused. Its timers run only while there is something to look for.
/// Owned by the shard's loop.
/// </summary>
internal sealed class TransactionSweep(TransactionTable transactions, TransactionEndings endings, Func<TransactionSettings> settings)
{
    /// <summary>When each ongoing transaction began: as recorded, and by the monotonic clock that its timeout runs on.</summary>
    private readonly Dictionary<string, (long RecordedMs, long ElapsedMs)> _starts = new(StringComparer.Ordinal);

    private bool _looksForTimeouts;
    private bool _looksForExpired;

    public void OnLoaded(Decision decision)
    {
        foreach (var ongoing in transactions.All.Where(static transaction => transaction.Status == TransactionStatus.Ongoing))
        {
            OnOngoing(decision, ongoing);
        }

        if (transactions.All.Count > 0)
        {
            OnStarted(decision);
        }
    }

    /// <summary>Called when a transaction begins, grows or is loaded.</summary>
    public void OnOngoing(Decision decision, Transaction ongoing)
    {
        NoteStart(ongoing, decision);
        if (!_looksForTimeouts)
        {
            _looksForTimeouts = true;
            decision.SetTimer(new(TransactionTimer.Timeouts), settings().TimeoutCheckMs);
            decision.OnFailed(SetTimersAgain);
        }
    }

    /// <summary>Called when a producer starts.</summary>
    public void OnStarted(Decision decision)
    {
        if (!_looksForExpired)
        {
            LookForExpired(decision, settings().ExpirationCheckMs);
        }
    }

    public void OnTimer(TimerKey timer, Decision decision)
    {
        if (timer.Kind == TransactionTimer.Timeouts)
        {
            AbortTimedOut(decision);
        }
        else
        {
            ForgetUnused(decision);
        }
    }

    private void AbortTimedOut(Decision decision)
    {
        _looksForTimeouts = false;
        var ongoing = transactions.All.Where(static transaction => transaction.Status == TransactionStatus.Ongoing).ToList();
        foreach (string ended in _starts.Keys.Where(id => transactions.Find(id) is not { Status: TransactionStatus.Ongoing }).ToList())
        {
            _starts.Remove(ended);
        }

        var late = OneBatchOf(ongoing.Where(transaction => IsLate(transaction, decision)), decision, out bool hasMore);

        // As in Kafka, a producer can ask for its new epoch after a timeout only with transaction.version 2.
        int aborted = late.Count(transaction => endings.TryAbort(decision, transaction, fences: settings().Version < Transaction.VersionWithEpochs));
        if (aborted < ongoing.Count)
        {
            _looksForTimeouts = true;
            decision.SetTimer(new(TransactionTimer.Timeouts), hasMore && aborted > 0 ? 0 : settings().TimeoutCheckMs);
        }

        decision.OnFailed(SetTimersAgain);
    }

    private void ForgetUnused(Decision decision)
    {
        _looksForExpired = false;
        var unused = OneBatchOf(transactions.All.Where(transaction => IsUnused(transaction, decision.NowMs)), decision, out bool hasMore);
        foreach (var transaction in unused)
        {
            decision.Append(new(TransactionRecordTypes.Log, new TransactionLogKey { TransactionalId = transaction.Id }, null, 0));
        }

        if (transactions.All.Count > 0)
        {
            LookForExpired(decision, hasMore ? 0 : settings().ExpirationCheckMs);
        }
    }

    /// <summary>Takes as many transactions as fit in one batch, but at least one.</summary>
    private static List<Transaction> OneBatchOf(IEnumerable<Transaction> due, Decision decision, out bool hasMore)
    {
        // An upper bound: the fixed fields, the id in UTF-8, and each partition in a topic of its own.
        BatchBudget budget = new(decision);
        List<Transaction> batch =
            [.. due.TakeWhile(transaction => budget.TryTake(128 + (3 * transaction.Id.Length) + transaction.Partitions.Sum(static partition => partition.Topic.Length + 10L)))];
        hasMore = budget.IsFull;
        return batch;
    }

    private bool IsLate(Transaction ongoing, Decision decision) =>
        ongoing.TimeoutMs != Transaction.NoTimeout && NoteStart(ongoing, decision) + ongoing.TimeoutMs < decision.ElapsedMs;

    /// <summary>
    /// Returns a transaction's start by the monotonic clock. The wall clock is read only once for each transaction, to learn the age of one that was loaded.
    /// </summary>
    private long NoteStart(Transaction ongoing, Decision decision)
    {
        if (!_starts.TryGetValue(ongoing.Id, out var start) || start.RecordedMs != ongoing.StartedMs)
        {
            _starts[ongoing.Id] = start = (ongoing.StartedMs, decision.ElapsedMs - Math.Max(decision.NowMs - ongoing.StartedMs, 0));
        }

        return start.ElapsedMs;
    }

    private bool IsUnused(Transaction transaction, long nowMs) =>
        transaction is { IsEnding: false, Status: not TransactionStatus.Ongoing } && transaction.UpdatedMs + (long)settings().ExpirationMs < nowMs;

    private void LookForExpired(Decision decision, int delayMs)
    {
        _looksForExpired = true;
        decision.SetTimer(new(TransactionTimer.Expiration), delayMs);
        decision.OnFailed(SetTimersAgain);
    }

    /// <summary>The timers of a decision that could not be recorded were not set either.</summary>
    private void SetTimersAgain(Decision decision, ErrorCode error)
    {
        (_looksForTimeouts, _looksForExpired) = (false, false);
        OnLoaded(decision);
    }
}
