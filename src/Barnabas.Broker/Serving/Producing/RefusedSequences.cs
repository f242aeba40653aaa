using System.Runtime.CompilerServices;
using Barnabas.Broker.Requests;
using Barnabas.Memory;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;
using Barnabas.Storage;

namespace Barnabas.Broker.Producing;

/// <summary>
/// Keeps the batches behind a refused one from overtaking it. A log takes any sequence from a producer that it does not
/// know, and has to: the topic may have been recreated, or the producer expired, evicted or truncated away. So after a
/// retriable refusal, the connection's later batches are refused too, until the producer goes back. A producer always goes
/// back to its earliest open batch, so an outdated note costs it one retry. It also goes back on a new connection, which
/// keeps the order if there was no room for a note. Thread-safe.
/// </summary>
internal sealed class RefusedSequences(MemoryBudget memory)
{
    /// <summary>A connection's further notes need room in the budget.</summary>
    public const int FreeNotes = 64;

    private const int BytesPerNote = 128;

    private readonly ConditionalWeakTable<ClientConnection, Notes> _connections = [];

    /// <summary>Returns null unless the records begin with a batch that has a producer id.</summary>
    public static Batch? BatchOf(ProduceRequest.TopicProduceData topic, ProduceRequest.PartitionProduceData data)
    {
        ReadOnlySpan<byte> records = data.Records.IsNull ? default : data.Records.Memory.Span;
        return records.Length >= RecordBatchHeader.Size
            && new RecordBatchHeader(records) is { Magic: RecordBatchHeader.CurrentMagic, HasProducerId: true } header
            ? new Batch(topic.Name, topic.TopicId, data.Index, header.ProducerId, header.ProducerEpoch, header.BaseSequence)
            : null;
    }

    /// <summary>Notes a batch's outcome. Call it before the connection's next request is processed.</summary>
    public void Note(RequestContext context, Batch? batch, ErrorCode error)
    {
        if (error is ErrorCode.None or ErrorCode.CorruptMessage || !error.IsRetriable || batch is not { } refused)
        {
            return;
        }

        Notes notes = _connections.GetOrCreateValue(context.Connection);
        lock (notes)
        {
            if (notes.Latest.Count < FreeNotes || notes.Latest.ContainsKey(refused.Key) || TryGrow(notes, context))
            {
                notes.Latest[refused.Key] = (refused.Epoch, refused.Sequence);
            }
            else
            {
                notes.AreIncomplete = true;
            }
        }
    }

    /// <summary>Whether a batch has to be refused, because an earlier one must be sent again first.</summary>
    public bool WouldOvertake(RequestContext context, in Batch batch, PartitionLog log)
    {
        if (!_connections.TryGetValue(context.Connection, out Notes? notes))
        {
            return false;
        }

        lock (notes)
        {
            if (notes.Latest.Count == 0 || !notes.Latest.Remove(batch.Key, out var refused))
            {
                bool mayOvertake = notes.AreIncomplete && batch.Sequence != 0 && !log.Producers.Knows(batch.ProducerId);
                notes.NeedsNewConnection |= mayOvertake;
                return mayOvertake;
            }

            // Sequences wrap around.
            int ahead = (batch.Sequence - refused.Sequence) & int.MaxValue;
            bool isBehindRefused = batch.Epoch == refused.Epoch && ahead is > 0 and < int.MaxValue / 2;

            // A log that knows the producer would answer OUT_OF_ORDER_SEQUENCE_NUMBER. At that, librdkafka sends all its open
            // batches again in a new epoch, and so doubles those that an earlier leader has written.
            return isBehindRefused && !log.Producers.Expects(batch.ProducerId, batch.Epoch, batch.Sequence);
        }
    }

    /// <summary>Whether a batch was refused whose retry on this connection could not be told from one that overtakes.</summary>
    public bool NeedsNewConnection(RequestContext context) =>
        _connections.TryGetValue(context.Connection, out Notes? notes) && notes.NeedsNewConnection;

    private bool TryGrow(Notes notes, RequestContext context)
    {
        if (notes.Lease is null)
        {
            notes.Lease = memory.Open(context.Connection.MemoryOwner, MemoryUse.Producers);
            context.ConnectionClosed.Register(notes.Lease.Dispose);
        }

        long bytes = (long)notes.Latest.Count * BytesPerNote;
        return bytes <= notes.Lease.Bytes || notes.Lease.TryResize(bytes);
    }

    /// <summary>Refers to no part of the request, whose records would keep the frame alive.</summary>
    public readonly record struct Batch(string Topic, Guid TopicId, int Partition, long ProducerId, short Epoch, int Sequence)
    {
        /// <summary>The topic is hashed, because one that does not exist may have a name of any length.</summary>
        public (int Topic, int Partition, long ProducerId) Key => (HashCode.Combine(Topic, TopicId), Partition, ProducerId);
    }

    private sealed class Notes
    {
        public Dictionary<(int Topic, int Partition, long ProducerId), (short Epoch, int Sequence)> Latest { get; } = [];

        public MemoryLease? Lease { get; set; }

        public bool AreIncomplete { get; set; }

        public bool NeedsNewConnection { get; set; }
    }
}
