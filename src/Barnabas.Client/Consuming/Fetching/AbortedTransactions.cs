using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;

namespace Barnabas.Client.Consuming.Fetching;

/// <summary>
/// Recognises the batches of aborted transactions in a fetch response. Must be passed every batch, in offset order. For one pass by one thread.
/// </summary>
internal sealed class AbortedTransactions(IEnumerable<FetchResponse.AbortedTransaction> aborted)
{
    private readonly Queue<FetchResponse.AbortedTransaction> _coming = new(aborted.OrderBy(static transaction => transaction.FirstOffset));
    private readonly HashSet<long> _open = [];

    /// <summary>Whether the batch belongs to an aborted transaction. Control batches must be passed too, because their marker ends a transaction.</summary>
    public bool Contains(RecordBatchHeader batch)
    {
        while (_coming.TryPeek(out var next) && next.FirstOffset <= batch.LastOffset)
        {
            _open.Add(_coming.Dequeue().ProducerId);
        }

        return batch.Attributes.IsTransactional && !batch.Attributes.IsControl && _open.Contains(batch.ProducerId);
    }

    public void End(long producerId) => _open.Remove(producerId);
}
