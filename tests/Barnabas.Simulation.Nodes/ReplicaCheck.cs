using Barnabas.Broker.Partitions;
using Barnabas.Protocol.Records;
using Barnabas.Storage;
using Barnabas.Storage.Epochs;

namespace Barnabas.Simulation.Nodes;

/// <summary>
/// Looks into one replica after each event of its process: the last stable offset never falls, and the epoch cache agrees with the batches. A new process starts from a
/// checkpoint of the high watermark, so it gets a new check.
/// </summary>
internal sealed class ReplicaCheck(Partition partition, Process process)
{
    private readonly long _loadedEnd = partition.Log.LogEndOffset;
    private PartitionLog? _log;
    private IReadOnlyList<EpochEntry>? _epochs;
    private long _checkedEnd;
    private long _lastStable;

    public Partition Partition => partition;

    public void Run()
    {
        PartitionLog log = partition.Log;
        if (log.IsFailed)
        {
            return;
        }

        if (log.LastStableOffset < _lastStable && !IsHeldByLoadedTransaction(log))
        {
            process.World.Fail($"The last stable offset of {partition.Id} on {process.Name} has fallen from {_lastStable} to {log.LastStableOffset}.");
        }

        _lastStable = log.LastStableOffset;
        bool isChanged = log != _log || log.LogEndOffset < _checkedEnd || !ReferenceEquals(log.Epochs.Entries, _epochs);
        if (isChanged || log.LogEndOffset > _checkedEnd)
        {
            CheckEpochs(log, isChanged ? log.LogStartOffset : _checkedEnd);
            (_log, _epochs, _checkedEnd) = (log, log.Epochs.Entries, log.LogEndOffset);
        }
    }

    private static IEnumerable<Batch> BatchesFrom(PartitionLog log, long next)
    {
        while (next < log.LogEndOffset && Read(log, next) is [.., var last] batches)
        {
            next = last.LastOffset + 1;
            foreach (Batch batch in batches)
            {
                yield return batch;
            }
        }
    }

    private static List<Batch> Read(PartitionLog log, long offset)
    {
        List<Batch> batches = [];
        var (_, memory, length) = log.ReadToMemory(offset, 1 << 20, minOneMessage: true, log.LogEndOffset);
        using (memory)
        {
            for (ReadOnlySpan<byte> rest = length == 0 ? [] : memory!.Memory.Span[..length]; !rest.IsEmpty;)
            {
                var header = new RecordBatchHeader(rest);
                batches.Add(new(header.BaseOffset, header.LastOffset, header.PartitionLeaderEpoch, header.ProducerId, header.Attributes));
                rest = rest[header.SizeInBytes..];
            }
        }

        return batches;
    }

    /// <summary>
    /// Whether the last stable offset is at a transaction from before the start that has no marker below the high watermark. Kafka's producer snapshots do not list
    /// ended transactions, so a loaded log counts one as stable before its marker is committed. That is safe, because the outcome is final. But when the batches are
    /// replayed, for a truncation or a move, the last stable offset has to return to the exact value.
    /// </summary>
    private bool IsHeldByLoadedTransaction(PartitionLog log) =>
        BatchesFrom(log, log.LastStableOffset).TakeWhile(batch => batch.BaseOffset < log.HighWatermark).ToArray() is [{ Attributes.IsTransactional: true } first, ..] committed
        && first.BaseOffset == log.LastStableOffset
        && first.BaseOffset < _loadedEnd
        && !Array.Exists(committed, batch => batch.Attributes.IsControl && batch.ProducerId == first.ProducerId);

    private void CheckEpochs(PartitionLog log, long from)
    {
        foreach (Batch batch in BatchesFrom(log, from))
        {
            if (log.Epochs.EpochOf(batch.BaseOffset) != batch.Epoch || log.Epochs.EpochOf(batch.LastOffset) != batch.Epoch)
            {
                process.World.Fail($"Offset {batch.BaseOffset} of {partition.Id} on {process.Name} was written in epoch {batch.Epoch}, but the epoch cache has "
                    + $"{string.Join(' ', log.Epochs.Entries.Select(static entry => $"({entry.Epoch},{entry.StartOffset})"))}.");
            }
        }
    }

    private readonly record struct Batch(long BaseOffset, long LastOffset, int Epoch, long ProducerId, RecordBatchAttributes Attributes);
}
