using Barnabas.Broker.Backups;
using Barnabas.Protocol.Copying;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using Barnabas.Storage;
using Barnabas.Storage.Logs;
using Barnabas.Storage.Records;
using Barnabas.Storage.Tiering.Catalog;
using Barnabas.Storage.Tiering.Stores;

namespace Barnabas.Cli.Restoring.Backups;

/// <summary>Writes a node's logs. All comes from the plan and the packs, so all replicas get the same bytes. Used once.</summary>
internal sealed class LogFilling(RestorePlan plan, IObjectStore store, Action<long, long> onProgress, CancellationToken cancellation)
{
    private readonly Dictionary<(Guid, int), Target> _targets = [];

    /// <summary>Gives a new log what the plan itself has of it.</summary>
    public void Begin(PartitionLog log, PlannedLog planned, int leaderEpoch)
    {
        cancellation.ThrowIfCancellationRequested();
        if (planned.After is { } last)
        {
            var segment = new RemoteSegment
            {
                Partition = new RemotePartition(log.TopicPartition.Topic, planned.TopicId, planned.Partition),
                Id = last.Id,
                StartOffset = last.StartOffset,
                EndOffset = planned.LocalStart - 1,
                Epochs = [.. last.Epochs],
                SizeInBytes = 0,
                MaxTimestampMs = -1,
            };
            var state = new SegmentEndState(last.ProducerSnapshot, last.LeaderEpochs);
            Require(log.Tiering.RestartAfter(segment, state, planned.Start, leaderEpoch: null), log);
        }
        else if (planned.LocalStart > 0)
        {
            Require(log.TruncateFullyAndStartAt(planned.LocalStart), log);
        }

        foreach (byte[] batch in planned.Batches)
        {
            Append(log, batch);
        }

        if (planned.Packed is { } copy)
        {
            _targets[(planned.TopicId, planned.Partition)] = new Target(log, planned.Start, copy, leaderEpoch);
        }
    }

    /// <summary>Appends the packed records, and ends the transactions that are open after them.</summary>
    public async Task FinishAsync()
    {
        if (plan.Packs is not { } source)
        {
            return;
        }

        var copies = _targets.ToDictionary(static one => one.Key, static one => one.Value.Copy);
        var reader = new PackReader(store, source, cancellation) { OnProgress = onProgress };
        await foreach (var (range, batches) in reader.ReadAsync(copies).ConfigureAwait(false))
        {
            var (log, _, copy, _) = _targets[range.Key];
            if (range.Start > log.LogEndOffset)
            {
                // Their markers may be in a missing pack, and they must not take the outcome of a later transaction.
                EndTransactions(log, commits: [], Math.Max(0, log.Epochs.EpochOf(log.LogEndOffset - 1)), below: range.Start);
            }
            else if (log.LogEndOffset == copy.From && FetchedBatches.OffsetsOfFirst(batches) is var (first, _) && first < copy.From)
            {
                // The log starts within this batch.
                Require(log.TruncateFullyAndStartAt(first), log);
            }

            Append(log, batches, copy.ArrivalBelow(range.End));
        }

        foreach (var (log, start, copy, leaderEpoch) in _targets.Values)
        {
            EndTransactions(log, copy.Commits ?? [], leaderEpoch, below: long.MaxValue);
            Require(start > log.LogStartOffset ? log.DeleteRecords(start) : ErrorCode.None, log);
        }
    }

    private static void Append(PartitionLog log, ReadOnlyMemory<byte> batches, Arrival? arrival = null)
    {
        AppendResult result = log.AppendAsFollower(batches, arrival);
        Require(result.ErrorCode, log, result.ErrorMessage);
        Require(result.SizeInBytes == batches.Length ? ErrorCode.None : ErrorCode.KafkaStorageError, log, "the disk is full");
        log.UpdateHighWatermark(log.LogEndOffset);
    }

    private static void Require(ErrorCode error, PartitionLog log, string? reason = null)
    {
        if (error != ErrorCode.None)
        {
            throw new IOException($"{log.DirectoryPath} cannot be written: {reason ?? error.ToString()}");
        }
    }

    /// <summary>Each marker has a higher producer epoch, which fences the producer if it is still running.</summary>
    private void EndTransactions(PartitionLog log, IReadOnlyList<long> commits, int leaderEpoch, long below)
    {
        var open = log.ActiveProducers().Where(static one => one.CurrentTransactionStartOffset >= 0).OrderBy(static one => one.ProducerId);
        foreach (var producer in open.TakeWhile(_ => log.LogEndOffset < below))
        {
            var outcome = commits.Contains(producer.ProducerId) ? ControlRecordType.Commit : ControlRecordType.Abort;
            var marker = new EndTransactionMarker(outcome, Math.Max(0, producer.CoordinatorEpoch));
            short epoch = (short)Math.Min(producer.ProducerEpoch + 1, short.MaxValue);
            Append(log, ControlRecords.EndTransactionBatch(marker, producer.ProducerId, epoch, plan.MadeAtMs, log.LogEndOffset, leaderEpoch));
        }
    }

    private sealed record Target(PartitionLog Log, long Start, LogCopy Copy, int LeaderEpoch);
}
