using System.Buffers;
using Barnabas.Broker.Sharing.DeadLetters;
using Barnabas.Coordination.Sharing;
using Barnabas.Memory;
using Barnabas.Protocol.Records;

namespace Barnabas.Broker.Sharing;

/// <summary>
/// Cuts the records of a small delivery out of their large batches, so that a consumer does not download a batch for
/// each job. It keeps one <see cref="BatchWindow"/> for the share partition's next fetches. What cannot be cut is sent
/// whole, which is always correct. Thread-safe.
/// </summary>
internal sealed class BatchExcerpts(MemoryBudget budget, string owner)
{
    /// <summary>The largest batch that is cut, after decompression.</summary>
    private const int MaxBatchBytes = 32 * 1024 * 1024;

    /// <summary>Up to this size, the rest of a response outweighs the saving.</summary>
    private const int MinBytes = 512;

    /// <summary>A delivery is small if it has at most one in this many offsets.</summary>
    private const int MinRatio = 4;

    private readonly Lock _gate = new();
    private volatile Kept? _kept;
    private bool _isClosed;

    public static bool IsWorthwhile(long acquired, long offsets, int bytes) => bytes > MinBytes && acquired * MinRatio <= offsets;

    /// <summary>Cuts without reading or decompressing. Returns null if that is not possible.</summary>
    public byte[]? CutFromMemory(List<LogBatch> batches, List<Delivery> deliveries) =>
        batches is [var batch] && Find(batch, deliveries) is { } kept ? Cut(kept, deliveries) : null;

    /// <summary>Waits for the disk. Returns null if the batches are to be sent whole.</summary>
    public ReadOnlyMemory<byte>? Cut(FileRegionSource file, List<LogBatch> batches, List<Delivery> deliveries)
    {
        using var memory = budget.Open(owner, MemoryUse.Decompression);
        var excerpt = new ArrayBufferWriter<byte>();
        int position = 0;
        try
        {
            foreach (var located in batches)
            {
                var batch = located with { EndPosition = located.EndPosition - position };
                if (deliveries.FindAll(one => one.First <= batch.Last && one.Last >= batch.First) is [_, ..] inside)
                {
                    byte[] part = Cut(Find(batch, inside) ?? Unpack(file, position, batch, inside, memory), inside)
                        ?? Read(file, position, batch, memory);
                    memory.Grow(2L * part.Length);
                    excerpt.Write(part);
                }

                position = located.EndPosition;
            }

            return excerpt.WrittenMemory;
        }
        catch (Exception failure) when (failure is MemoryLimitException or IOException)
        {
            // Sending from the file needs no memory, and reports a failure of the disk.
            return null;
        }
    }

    public void Close()
    {
        lock (_gate)
        {
            _isClosed = true;
            Keep(null);
        }
    }

    private static byte[] Read(FileRegionSource file, int position, LogBatch batch, MemoryLease memory)
    {
        memory.Grow(batch.EndPosition);
        byte[] bytes = new byte[batch.EndPosition];
        return file.Read(position, bytes) == bytes.Length ? bytes : throw new EndOfStreamException();
    }

    /// <summary>Within a leader epoch only compaction changes a batch, and it only removes records.</summary>
    private Kept? Find(LogBatch batch, List<Delivery> deliveries) =>
        _kept is { } kept && kept.Batch == batch
        && kept.Window?.Covers(Math.Max(deliveries[0].First, batch.First), Math.Min(deliveries[^1].Last, batch.Last)) != false
            ? kept
            : null;

    private byte[]? Cut(Kept kept, List<Delivery> deliveries)
    {
        if (deliveries[^1].Last >= kept.Batch.Last && _kept == kept)
        {
            Keep(null);
        }

        return kept.Window?.Cut(deliveries, kept.Batch.EndPosition);
    }

    private Kept Unpack(FileRegionSource file, int position, LogBatch batch, List<Delivery> deliveries, MemoryLease memory)
    {
        BatchWindow? window = null;
        if (batch.First < batch.Last && batch.EndPosition <= MaxBatchBytes)
        {
            window = WindowOf(Read(file, position, batch, memory), deliveries, memory);
        }

        var lease = budget.TryReserve(MemoryOwners.Node, MemoryUse.ShareSessions, window?.Bytes ?? 0);
        var kept = new Kept(batch, window, lease);
        if (lease is not null)
        {
            Keep(kept);
        }

        return kept;
    }

    /// <summary>Null for an old format, and for a damaged batch, which must not get a valid checksum.</summary>
    private static BatchWindow? WindowOf(byte[] stored, List<Delivery> deliveries, MemoryLease memory)
    {
        if (RecordBatchValidator.Check(stored, out _) != RecordBatchFault.None)
        {
            return null;
        }

        try
        {
            BatchWindow? window = null;
            Unpacking.Run(memory, stored.Length, MaxBatchBytes, limit =>
            {
                using var records = BatchRecords.Open(stored, limit);
                window = new BatchWindow(records, deliveries[0].First, deliveries[^1].Last);
            });
            return window;
        }
        catch (Exception failure) when (failure is InvalidRecordsException or DecompressionLimitException or ArgumentException)
        {
            // The consumer gets the whole batch, and reports what is wrong with it.
            return null;
        }
    }

    private void Keep(Kept? kept)
    {
        lock (_gate)
        {
            _kept?.Memory?.Dispose();
            _kept = _isClosed ? null : kept;
            if (_isClosed)
            {
                kept?.Memory?.Dispose();
            }
        }
    }

    /// <summary>The batch's end position is its size. Without a window, the batch is known not to be cut.</summary>
    private sealed record Kept(LogBatch Batch, BatchWindow? Window, MemoryLease? Memory);
}
