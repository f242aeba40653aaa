using Barnabas.Coordination.Runtime;
using Barnabas.Protocol.Errors;

namespace Barnabas.Coordination.Transactions;

/// <summary>
/// Adds partitions to transactions. A busy producer begins its next transaction while the markers of the last one are still in flight, so such a request waits
/// here briefly instead of being retried after a backoff. Owned by the shard's loop.
/// </summary>
internal sealed class Enlistments(TransactionTable transactions, TransactionSweep sweep, Func<TransactionSettings> settings)
{
    private readonly Dictionary<string, List<(EnlistRequest Request, PendingReply<PartitionsAnswer> Reply)>> _waiting = new(StringComparer.Ordinal);

    public void Enlist(Decision decision, EnlistRequest request, PendingReply<PartitionsAnswer> reply)
    {
        var known = transactions.Find(request.TransactionalId);
        if (known is null)
        {
            decision.Reply(reply, PartitionsAnswer.Refused(ErrorCode.InvalidProducerIdMapping));
        }
        else if (!known.IsEnding)
        {
            Add(decision, known, request, reply);
        }
        else if (_waiting.TryGetValue(known.Id, out var others))
        {
            others.Add((request, reply));
        }
        else
        {
            _waiting[known.Id] = [(request, reply)];
            decision.SetTimer(new(TransactionTimer.Wait, known.Id), settings().MarkerWaitMs);
        }
    }

    public void Verify(Decision decision, EnlistRequest request, PendingReply<PartitionsAnswer> reply)
    {
        var known = transactions.Find(request.TransactionalId);
        var error = known is null ? ErrorCode.InvalidProducerIdMapping
            : CheckProducer(known, request) is not ErrorCode.None and var refused ? refused
            : known.IsEnding ? ErrorCode.ConcurrentTransactions
            : ErrorCode.None;
        decision.Reply(reply, error == ErrorCode.None ? new(error, request.Partitions.Except(known!.Partitions)) : PartitionsAnswer.Refused(error));
    }

    /// <summary>Begins the waiting transaction in the same batch that completes the last one, which saves a round of replication.</summary>
    public void OnCompleted(Decision decision, Transaction completed)
    {
        if (_waiting.Remove(completed.Id, out var waiting))
        {
            decision.CancelTimer(new(TransactionTimer.Wait, completed.Id));
            var latest = completed;
            foreach (var (request, reply) in waiting)
            {
                latest = Add(decision, latest, request, reply);
            }
        }
    }

    /// <summary>Called when the markers take too long.</summary>
    public void EndWait(Decision decision, string transactionalId)
    {
        if (_waiting.Remove(transactionalId, out var waiting))
        {
            waiting.ForEach(waiter => decision.Reply(waiter.Reply, PartitionsAnswer.Refused(ErrorCode.ConcurrentTransactions)));
        }
    }

    private static ErrorCode CheckProducer(Transaction known, EnlistRequest request) =>
        known.ProducerId != request.ProducerId ? ErrorCode.InvalidProducerIdMapping
        : known.ProducerEpoch != request.ProducerEpoch || request.ProducerEpoch > Transaction.LastEpoch ? ErrorCode.ProducerFenced
        : ErrorCode.None;

    /// <summary>Returns the transaction as it will be after the decision.</summary>
    private Transaction Add(Decision decision, Transaction known, EnlistRequest request, PendingReply<PartitionsAnswer> reply)
    {
        var error = CheckProducer(known, request);
        decision.Reply(reply, error == ErrorCode.None ? PartitionsAnswer.Fine : PartitionsAnswer.Refused(error));
        bool isOngoing = known.Status == TransactionStatus.Ongoing;
        if (error != ErrorCode.None || (isOngoing && request.Partitions.IsSubsetOf(known.Partitions)))
        {
            return known;
        }

        var next = known with
        {
            Status = TransactionStatus.Ongoing,
            Partitions = isOngoing ? known.Partitions.Union(request.Partitions) : request.Partitions,
            StartedMs = isOngoing ? known.StartedMs : decision.NowMs,
            UpdatedMs = decision.NowMs,
            Version = request.Version,
        };
        transactions.Record(decision, next);
        sweep.OnOngoing(decision, next);
        return next;
    }
}
