using Barnabas.Protocol.Records;
using Barnabas.Storage.Producers;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Compaction;

/// <summary>
/// Follows the transactions of a log while its batches are read in order: which records were aborted, and which markers end a transaction that
/// has no records left. For one pass by one thread.
/// </summary>
internal sealed class TransactionTracker
{
    private readonly Queue<AbortedTransaction> _ahead;
    private readonly Dictionary<long, Aborted> _aborted = [];
    private readonly HashSet<long> _committed = [];

    /// <param name="aborted">All aborted transactions that end at or after the start of the pass.</param>
    public TransactionTracker(IEnumerable<AbortedTransaction> aborted) => _ahead = new(aborted.OrderBy(static transaction => transaction.FirstOffset));

    /// <summary>Whether a batch of records is part of an aborted transaction.</summary>
    public bool IsAborted(in RecordBatchHeader batch)
    {
        MoveTo(batch.LastOffset);
        if (!batch.Attributes.IsTransactional)
        {
            return false;
        }

        if (_aborted.TryGetValue(batch.ProducerId, out Aborted? aborted) && batch.LastOffset < aborted.Transaction.LastOffset)
        {
            aborted.HasRecords = true;
            return true;
        }

        _committed.Add(batch.ProducerId);
        return false;
    }

    /// <summary>
    /// Whether a control batch can be removed, because no record of its transaction was found. <paramref name="aborted"/> is the transaction index entry for an
    /// abort marker that stays, or null.
    /// </summary>
    public bool IsSpent(ReadOnlyMemory<byte> batch, out AbortedTransaction? aborted)
    {
        aborted = null;
        var header = new RecordBatchHeader(batch.Span);
        MoveTo(header.LastOffset);
        if (!TransactionMarker.TryRead(batch, out TransactionMarker marker))
        {
            // Either an earlier compaction has emptied the batch, or its control record is not a transaction marker.
            return header.RecordCount == 0;
        }

        if (marker.IsCommit)
        {
            return !_committed.Remove(header.ProducerId);
        }

        if (!_aborted.Remove(header.ProducerId, out Aborted? ended) || !ended.HasRecords)
        {
            return true;
        }

        aborted = ended.Transaction;
        return false;
    }

    private void MoveTo(long offset)
    {
        while (_ahead.TryPeek(out AbortedTransaction next) && next.FirstOffset <= offset)
        {
            _aborted[next.ProducerId] = new Aborted(_ahead.Dequeue());
        }
    }

    private sealed class Aborted(AbortedTransaction transaction)
    {
        public AbortedTransaction Transaction { get; } = transaction;

        public bool HasRecords { get; set; }
    }
}
