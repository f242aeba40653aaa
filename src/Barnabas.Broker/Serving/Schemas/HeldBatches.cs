using System.Collections.Immutable;
using Barnabas.Protocol.Records;
using Barnabas.Storage.Producers;

namespace Barnabas.Broker.Schemas;

/// <summary>
/// The batches of <c>_schemas</c> from the first open transaction on. Compaction removes aborted records, so an id that one of them had would be lost.
/// Immutable.
/// </summary>
internal sealed class HeldBatches(ImmutableList<(byte[] Batch, long? OpenProducer)> batches)
{
    public static HeldBatches None { get; } = new([]);

    public bool IsEmpty => batches.IsEmpty;

    /// <summary>Takes the log's next batch, and passes on those that can be replayed now, in the log's order.</summary>
    public HeldBatches After(ReadOnlyMemory<byte> batch, Action<ReadOnlyMemory<byte>> replay)
    {
        var header = new RecordBatchHeader(batch.Span);
        if (header.Attributes.IsControl)
        {
            // Compaction empties a marker only after it has removed all records of the transaction.
            return Ended(header.ProducerId, TransactionMarker.TryRead(batch, out var marker) && marker.IsCommit, replay);
        }

        if (header.RecordCount == 0)
        {
            return this;
        }

        if (IsEmpty && !header.Attributes.IsTransactional)
        {
            replay(batch);
            return this;
        }

        long? producer = header.Attributes.IsTransactional ? header.ProducerId : null;
        return new(batches.Add((batch.ToArray(), producer)));
    }

    private HeldBatches Ended(long producer, bool isCommit, Action<ReadOnlyMemory<byte>> replay)
    {
        var rest = ImmutableList.CreateBuilder<(byte[] Batch, long? OpenProducer)>();
        foreach (var (batch, open) in batches)
        {
            if (open == producer && !isCommit)
            {
                continue;
            }

            long? stillOpen = open == producer ? null : open;
            if (stillOpen is null && rest.Count == 0)
            {
                replay(batch);
            }
            else
            {
                rest.Add((batch, stillOpen));
            }
        }

        return new(rest.ToImmutable());
    }
}
