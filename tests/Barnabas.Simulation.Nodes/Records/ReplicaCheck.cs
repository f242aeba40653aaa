using Barnabas.Broker.Partitions;
using Barnabas.Storage;
using Barnabas.Storage.Checkpoints;

namespace Barnabas.Simulation.Nodes.Records;

/// <summary>
/// Looks into one replica after each event of its process, and compares it with what the other replicas have had. A new process starts from a checkpoint of the high
/// watermark, so it gets a new check.
/// </summary>
internal sealed class ReplicaCheck(Partition partition, TopicPlan topic, PartitionHistory history, Process process, WallClock clock, CheckpointCheck checkpoints)
{
    private readonly long _loadedEnd = partition.Log.LogEndOffset;
    private readonly UploadedRecordsCheck _uploaded = new(partition, history, clock);
    private PartitionLog? _log;
    private IReadOnlyList<EpochEntry>? _epochs;
    private long _checkedEnd;
    private long _comparedEnd;
    private long _cleanedUpTo;
    private long _lastStable;
    private bool _hadRecords;

    public Partition Partition => partition;

    public void Run()
    {
        PartitionLog log = partition.Log;
        if (!log.IsFailed && (CheckBatches(log) ?? checkpoints.Run(log) ?? (topic.IsUnclean ? _uploaded.Run(log) : CheckClean(log))) is { } broken)
        {
            process.World.Fail($"{partition.Id} on {process.Name} {broken}.");
        }
    }

    private string? CheckClean(PartitionLog log) => CheckLastStable(log) ?? CheckCommitted(log);

    private string? CheckBatches(PartitionLog log)
    {
        bool isReplaced = log != _log || log.LogEndOffset < _checkedEnd;
        bool isChanged = isReplaced || !ReferenceEquals(log.Epochs.Entries, _epochs);
        if (!isChanged && log.LogEndOffset == _checkedEnd)
        {
            return null;
        }

        if (isChanged && FindRemoteOfWrongEpoch(log) is { Size: > 0 } remote)
        {
            return $"has epoch {log.Epochs.EpochOf(remote.LastOffset)} for {remote}, which is in the store";
        }

        foreach (Batch batch in Batch.From(log, Math.Max(log.LocalLogStartOffset, isChanged ? 0 : _checkedEnd), topic))
        {
            history.OnAppended(batch);

            // DeleteRecords may put the start of the log, and so that of its first epoch, in the middle of a batch.
            if (log.Epochs.EpochOf(Math.Max(batch.BaseOffset, log.LogStartOffset)) != batch.Epoch || log.Epochs.EpochOf(batch.LastOffset) != batch.Epoch)
            {
                return $"has {batch}, but its epoch cache has {string.Join(' ', log.Epochs.Entries.Select(static entry => $"({entry.Epoch},{entry.StartOffset})"))}";
            }

            if (!isReplaced && batch.BaseOffset >= _checkedEnd && batch.Epoch > partition.LeaderEpoch)
            {
                return $"has appended {batch} in epoch {partition.LeaderEpoch}";
            }

            if (batch.SentTo is { } id && id != partition.TopicId)
            {
                return $"belongs to topic {partition.TopicId}, but has {batch}";
            }
        }

        (_log, _epochs, _checkedEnd, _comparedEnd) = (log, log.Epochs.Entries, log.LogEndOffset, isReplaced ? 0 : _comparedEnd);
        return null;
    }

    private Batch FindRemoteOfWrongEpoch(PartitionLog log) => log.LogStartOffset == log.LocalLogStartOffset ? default : history.Committed.FirstOrDefault(batch =>
        batch.LastOffset >= Math.Max(history.MayStartAt, log.LogStartOffset) && batch.LastOffset < log.LocalLogStartOffset
        && log.Epochs.EpochOf(batch.LastOffset) != batch.Epoch);

    private string? CheckCommitted(PartitionLog log)
    {
        history.OnStarts(log.LogStartOffset, log.LocalLogStartOffset, log.Config.MayBeTiered);
        _comparedEnd = Math.Max(_comparedEnd, log.LocalLogStartOffset);
        if (_comparedEnd < log.HighWatermark)
        {
            foreach (Batch batch in Batch.From(log, _comparedEnd, topic).TakeWhile(batch => batch.LastOffset < log.HighWatermark))
            {
                if ((!topic.IsCompacted && batch.BaseOffset > _comparedEnd ? $"lacks the offsets from {_comparedEnd} to {batch}" : history.OnCommitted(batch)) is { } broken)
                {
                    return broken;
                }

                _comparedEnd = batch.LastOffset + 1;
            }
        }

        if (log.CleanedUpTo != _cleanedUpTo)
        {
            _cleanedUpTo = log.CleanedUpTo;
            history.OnCompacted(log.LocalLogStartOffset, _cleanedUpTo, Batch.From(log, log.LocalLogStartOffset, topic));
        }

        return history.OnStart(log.LogStartOffset, clock.LatestMs)
            ?? (partition.Role.IsLeader ? history.OnLeading(partition.LeaderEpoch, log.HighWatermark, log.LogEndOffset) : null);
    }

    private string? CheckLastStable(PartitionLog log)
    {
        // A log without records may end in the middle of a batch, and then starts over at the beginning of that batch.
        long before = _hadRecords ? _lastStable : Math.Min(_lastStable, log.LogStartOffset);
        (_lastStable, _hadRecords) = (log.LastStableOffset, log.LogEndOffset > log.LogStartOffset);
        bool hasFallen = _lastStable < before && !IsHeldByLoadedTransaction(log) && !HasStartedOverInGap(before);
        return hasFallen ? $"has lowered its last stable offset from {before} to {_lastStable}" : null;
    }

    /// <summary>A follower starts over if compaction has left its leader no batch by which to compare their logs.</summary>
    private bool HasStartedOverInGap(long before) => !_hadRecords && !partition.Role.IsLeader && history.IsCompacted(_lastStable, before);

    /// <summary>
    /// Whether the last stable offset is at a transaction from before the start that has no marker below the high watermark. Kafka's producer snapshots do not list
    /// ended transactions, so a loaded log counts one as stable before its marker is committed. That is safe, because the outcome is final. But when the batches are
    /// replayed, for a truncation or a move, the last stable offset has to return to the exact value.
    /// </summary>
    private bool IsHeldByLoadedTransaction(PartitionLog log) =>
        Batch.From(log, log.LastStableOffset, topic).TakeWhile(batch => batch.BaseOffset < log.HighWatermark).ToArray() is [{ Attributes.IsTransactional: true } first, ..] committed
        && first.BaseOffset == log.LastStableOffset
        && first.BaseOffset < _loadedEnd
        && !Array.Exists(committed, batch => batch.Attributes.IsControl && batch.ProducerId == first.ProducerId);
}
