using Barnabas.Memory;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.Records.Walking;

namespace Barnabas.Storage.Records;

/// <summary>
/// Opens batches whose records must be read. A batch of one megabyte may decompress to hundreds, so batches that take more than
/// <paramref name="ordinaryBytes"/> are opened one at a time: many of them at once cost time, not memory. Thread-safe.
/// </summary>
internal sealed class BatchOpener(int ordinaryBytes = 16 * 1024 * 1024)
{
    /// <summary>
    /// The maximum number of bytes that a batch may take when decompressed. <c>max.message.bytes</c> counts compressed bytes, so without this second limit a
    /// small batch could ask for any amount of memory.
    /// </summary>
    public const int MaxBytes = 512 * 1024 * 1024;

    private readonly Lock _large = new();

    /// <summary>Guarded by <see cref="_large"/>.</summary>
    private MemoryLease? _lease;

    /// <summary>Null outside a node.</summary>
    public MemoryBudget? Memory { get; private init; }

    /// <summary>The options for walking over a batch from a producer.</summary>
    public WalkOptions ForProduced => new(MaxBytes) { Memory = Memory };

    /// <summary>The limit for a produced batch that has to be opened later.</summary>
    public int MaxRewrittenBytes => Math.Min(MaxBytes, Memory?.MaxRewrittenBytes() ?? MaxBytes);

    /// <summary>The opener of a node. It counts large batches, but refuses none that is stored.</summary>
    public static BatchOpener Within(MemoryBudget memory) => new((int)Math.Min(memory.Limit / 128, 16 << 20)) { Memory = memory };

    /// <summary>Opens a batch. The caller must dispose it soon, on the same thread.</summary>
    /// <exception cref="InvalidRecordsException">The batch is incomplete, cannot be decompressed, or takes more than <see cref="MaxBytes"/>.</exception>
    public OpenBatch Open(ReadOnlyMemory<byte> batch)
    {
        try
        {
            return new OpenBatch(BatchRecords.Open(batch, ordinaryBytes), null);
        }
        catch (DecompressionLimitException)
        {
            _large.Enter();
            try
            {
                var records = BatchRecords.Open(batch, MaxBytes);
                _lease ??= Memory?.Open(MemoryOwners.Node, MemoryUse.Decompression);
                _lease?.ForceResize(Math.Min(records.Size, MaxRewrittenBytes));
                return new OpenBatch(records, this);
            }
            catch
            {
                _large.Exit();
                throw;
            }
        }
    }

    public readonly struct OpenBatch(BatchRecords records, BatchOpener? ofLarge) : IDisposable
    {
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
            ofLarge?._lease?.ForceResize(0);
            ofLarge?._large.Exit();
        }
    }
}
