using Barnabas.Coordination.Runtime;
using Barnabas.Protocol.Errors;

namespace Barnabas.Coordination.Transactions;

/// <summary>
/// Gives transactional producers their ids and epochs. Each start gets a new epoch, which fences the previous producer with the same transactional id. Owned by
/// the shard's loop.
/// </summary>
/// <param name="transactions">The transactions of the shard.</param>
/// <param name="endings">Aborts the transaction that the previous producer left open.</param>
/// <param name="nextProducerId">Takes a new producer id; null if none is available.</param>
internal sealed class ProducerStarts(TransactionTable transactions, TransactionEndings endings, Func<long?> nextProducerId)
{
    public void Start(Decision decision, ProducerStart start, PendingReply<ProducerAnswer> reply)
    {
        var known = transactions.Find(start.TransactionalId);
        if (known is { IsEnding: true })
        {
            decision.Reply(reply, new(ErrorCode.ConcurrentTransactions));
            return;
        }

        if (known is not null && start.Continues && !MayContinue(known, start))
        {
            decision.Reply(reply, new(ErrorCode.ProducerFenced));
            return;
        }

        if (known is { Status: TransactionStatus.Ongoing })
        {
            // The producer retries until the transaction's markers are written.
            decision.Reply(reply, new(endings.TryAbort(decision, known, fences: !start.Continues) ? ErrorCode.ConcurrentTransactions : ErrorCode.CoordinatorLoadInProgress));
            return;
        }

        if (known is not null && start.Continues && start.ProducerEpoch != known.ProducerEpoch && known.ProducerEpoch <= Transaction.LastEpoch)
        {
            decision.Reply(reply, new(ErrorCode.None, known.ProducerId, known.ProducerEpoch));
            return;
        }

        if (Next(known, start, decision.NowMs) is not { } next)
        {
            // Old clients treat a timeout as fatal, but retry on this error.
            decision.Reply(reply, new(ErrorCode.CoordinatorLoadInProgress));
            return;
        }

        transactions.Record(decision, next);
        if (known is not null)
        {
            transactions.OnNewEpoch(known, next, fences: !start.Continues);
        }

        decision.Reply(reply, new(ErrorCode.None, next.ProducerId, next.ProducerEpoch));
    }

    /// <summary>Whether the producer is the latest one of its transactional id. It may have missed its new epoch, unless a transaction uses that already.</summary>
    private bool MayContinue(Transaction known, ProducerStart start) =>
        (start.ProducerId == known.ProducerId && start.ProducerEpoch == known.ProducerEpoch)
        || (known.Status != TransactionStatus.Ongoing && transactions.IsRenewalOf(known, start.ProducerId, start.ProducerEpoch));

    private Transaction? Next(Transaction? known, ProducerStart start, long nowMs)
    {
        var next = (known ?? new(start.TransactionalId)) with
        {
            Status = TransactionStatus.Empty,
            TimeoutMs = start.TimeoutMs,
            Partitions = [],
            StartedMs = -1,
            UpdatedMs = nowMs,
            NextProducerId = Transaction.NoProducerId,
        };
        if (known is { IsEpochExhausted: false })
        {
            return next with { ProducerEpoch = (short)(known.ProducerEpoch + 1) };
        }

        return nextProducerId() is { } id
            ? next with { ProducerId = id, ProducerEpoch = 0, PreviousProducerId = known?.ProducerId ?? Transaction.NoProducerId }
            : null;
    }
}
