using Barnabas.Memory;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;

namespace Barnabas.WebConsole.Records;

/// <summary>
/// Reserves the memory of one search or redrive from the node's budget: room to work on its largest batch, and the
/// records that it keeps. It blocks while the budget is full, and then throws a <see cref="MemoryLimitException"/>.
/// </summary>
internal sealed class ReadMemory(MemoryLease lease, CancellationToken cancellation)
{
    private const int MaxBatchBytes = 32 << 20, FirstBatchBytes = 512 << 10, Growth = 4;

    /// <summary>The batch, the smaller buffers that decompression has outgrown, and the copy of a record.</summary>
    private const int CopiesOfBatch = 3;

    private int _batchBytes;

    /// <summary>Not every codec declares its size, so a batch that does not fit is opened again with more room.</summary>
    public BatchRecords Open(ReadOnlyMemory<byte> batch)
    {
        MakeRoom(Math.Max(batch.Length, FirstBatchBytes));
        while (true)
        {
            cancellation.ThrowIfCancellationRequested();
            try
            {
                return BatchRecords.Open(batch, Math.Min(_batchBytes, MaxBatchBytes));
            }
            catch (InvalidRecordsException e) when (e.ErrorCode == ErrorCode.MessageTooLarge && _batchBytes < MaxBatchBytes)
            {
                MakeRoom(Math.Min(_batchBytes * Growth, MaxBatchBytes));
            }
        }
    }

    public void Keep(long bytes) => lease.GrowAsync(bytes, cancellation).GetAwaiter().GetResult();

    public void Release(long bytes) => lease.Shrink(bytes);

    private void MakeRoom(int batchBytes)
    {
        if (batchBytes > _batchBytes)
        {
            Keep((long)CopiesOfBatch * (batchBytes - _batchBytes));
            _batchBytes = batchBytes;
        }
    }
}
