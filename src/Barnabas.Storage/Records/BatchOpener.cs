using Barnabas.Memory;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.Records.Walking;

namespace Barnabas.Storage.Records;

/// <summary>
/// Opens batches whose records must be read. A batch of one megabyte may decompress to hundreds, so large batches
/// are opened one at a time: many of them at once cost time, not memory. Thread-safe.
/// </summary>
internal sealed class BatchOpener(MemoryBudget memory)
{
    /// <summary>
    /// The maximum number of bytes that a batch may take when decompressed. <c>max.message.bytes</c> counts compressed bytes, so without this second limit a
    /// small batch could ask for any amount of memory.
    /// </summary>
    public const int MaxBytes = 512 * 1024 * 1024;

    public MemoryBudget Memory => memory;

    /// <summary>The options for walking over a batch from a producer.</summary>
    public WalkOptions ForProduced => new(MaxBytes) { Memory = memory };

    /// <summary>The limit for a produced batch that has to be opened later.</summary>
    public int MaxRewrittenBytes => Math.Min(MaxBytes, memory.MaxRewrittenBytes());

    /// <summary>Opens a batch. The caller must dispose it soon, on the same thread.</summary>
    /// <exception cref="InvalidRecordsException">The batch is incomplete, cannot be decompressed, or takes more than <see cref="MaxBytes"/>.</exception>
    public OpenBatch Open(ReadOnlyMemory<byte> batch)
    {
        try
        {
            return new OpenBatch(BatchRecords.Open(batch, memory.MaxOrdinaryBytes()), null);
        }
        catch (DecompressionLimitException)
        {
            memory.LargeBatchTurn.Enter();
            try
            {
                return new OpenBatch(BatchRecords.OpenLarge(batch, new WalkOptions(MaxBytes)), memory.LargeBatchTurn);
            }
            catch
            {
                memory.LargeBatchTurn.Exit();
                throw;
            }
        }
    }

    public readonly struct OpenBatch(BatchRecords records, Lock? turn) : IDisposable
    {
        public bool IsLarge => turn is not null;

        /// <inheritdoc cref="BatchRecords.Size"/>
        public int Size => records.Size;

        /// <summary>Frees the records early. A large batch keeps its turn until it is disposed.</summary>
        public void ReleaseRecords() => records.Dispose();

        public RecordIterator GetEnumerator() => records.GetEnumerator();

        /// <summary>Throws unless all records can be decoded and their offsets increase within the range that the header names.</summary>
        /// <exception cref="InvalidRecordsException">A record cannot be decoded, or its offset is out of order or out of range.</exception>
        public void RequireOrder(in RecordBatchHeader header)
        {
            long previous = header.BaseOffset - 1;
            long last = header.LastOffset;
            foreach (Record record in records)
            {
                previous = record.Offset > previous && record.Offset <= last
                    ? record.Offset
                    : throw new InvalidRecordsException($"A record has the offset delta {record.Offset - header.BaseOffset}, which does not fit its position in the batch.");
            }
        }

        public void Dispose()
        {
            records.Dispose();
            turn?.Exit();
        }
    }
}
