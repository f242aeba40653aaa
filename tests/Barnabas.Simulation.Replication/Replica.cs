using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using Barnabas.Storage;
using Barnabas.Storage.Checkpoints;

namespace Barnabas.Simulation.Replication;

/// <summary>What a broker has of a partition, read from its real log after every event, and remembered while the broker is down.</summary>
internal sealed class Replica(int broker)
{
    /// <summary>The value of <see cref="LostIn"/> for a broker that has lost nothing, or has caught up since.</summary>
    public const long Complete = -1;

    private readonly List<LogEntry> _entries = [];

    /// <summary>The size of each batch at its last offset, and 0 at all others.</summary>
    private readonly List<int> _sizes = [];

    private int _agreed;
    private bool _hadRecords;

    /// <summary>The records below this offset were on the disk when the log was opened.</summary>
    private long _loadedEnd;

    /// <summary>The log that was read last. A restart opens another.</summary>
    private PartitionLog? _log;

    /// <summary>The entries of the epoch cache at the last check. The cache replaces the list whenever it changes.</summary>
    private IReadOnlyList<EpochEntry>? _epochs;

    public int End => _entries.Count;

    /// <summary>Every record below this offset is on the disk, even if the broker does not remember that.</summary>
    public int Flushed { get; private set; }

    /// <summary>The first record that it still has.</summary>
    public long Start { get; private set; }

    /// <summary>The last stable offset must not fall below this while the broker runs.</summary>
    public long Stable { get; set; }

    /// <summary>The registration in which the broker lost records.</summary>
    public long LostIn { get; set; } = Complete;

    /// <summary>The registration of the latest loss, and where the log ended before it. Unlike <see cref="LostIn"/>, it is never reset.</summary>
    public (long Epoch, int End) LastLoss { get; set; }

    public long CleanedUpTo { get; private set; }

    public LogEntry this[int offset] => _entries[offset];

    public Replica Copy()
    {
        var copy = new Replica(broker) { Flushed = Flushed, Start = Start };
        copy._entries.AddRange(_entries);
        copy._sizes.AddRange(_sizes);
        return copy;
    }

    public void Truncate(int end)
    {
        Forget(end);
        Flushed = Math.Min(Flushed, end);
    }

    /// <summary>Makes the next <see cref="Update"/> read the whole log, because old records may have changed.</summary>
    public void ReadAgain() => Forget((int)Start);

    /// <summary>Reads what is new, and drops what was truncated.</summary>
    public void Update(PartitionLog log)
    {
        long end = log.LogEndOffset;
        long start = log.LogStartOffset;
        bool isReopened = log != _log;
        // A replica without records begins with the first batch that it gets, which may begin earlier.
        bool startsAfresh = isReopened || end < Start || !_hadRecords;
        if (!startsAfresh && start < Start)
        {
            throw new InvariantException($"the log start offset of {log.TopicPartition} went back from {Start} to {start}");
        }

        // Producer snapshots have Apache Kafka's format, which does not say whether a marker is replicated. So after a restart a transaction counts as ended if its
        // marker is anywhere in the log, and is open again if that marker is truncated.
        bool mayHaveLostMarker = end < _loadedEnd;
        _loadedEnd = isReopened ? end : Math.Min(_loadedEnd, end);
        (_log, Start, Stable, _hadRecords) = (log, start, startsAfresh || mayHaveLostMarker ? 0 : Stable, end > start);
        Truncate((int)end);
        if (isReopened)
        {
            ReadAgain();
        }

        int known = End;
        FillUpTo(start);
        while (End < end)
        {
            Read(log);
        }

        CleanedUpTo = log.CleanedUpTo;
        Flushed = Math.Min(Math.Max(Flushed, (int)log.RecoveryPoint), End);
        CheckEpochs(log, ReferenceEquals(log.Epochs.Entries, _epochs) ? known : 0);
    }

    /// <summary>Returns how many records from the first one on are those that were committed.</summary>
    public int AgreesWith(CommittedLog committed, bool isCompacted)
    {
        while (_agreed < Math.Min(End, committed.End)
            && (_agreed < Start || _entries[_agreed] == committed[_agreed] || (isCompacted && MayLack(_agreed, committed))))
        {
            _agreed++;
        }

        return _agreed;
    }

    /// <summary>Returns a record that is still here although the tombstone or marker at an offset is not, or null.</summary>
    public int? RevivedWithout(int offset, CommittedLog committed) => offset < End && !_entries[offset].HasRecord && committed.MayExpire(offset)
        ? committed.DependentOn(offset).Cast<int?>().FirstOrDefault(other => other >= Start && _entries[other.Value].HasRecord)
        : null;

    /// <summary>A delete horizon can make a batch larger. As in Apache Kafka, those bytes do not complete a waiting fetch.</summary>
    public void OnCompacted(PartitionLog real)
    {
        int[] before = [.. _sizes];
        ReadAgain();
        Update(real);
        for (int offset = 0; offset < Math.Min(before.Length, _sizes.Count); offset++)
        {
            _sizes[offset] = Math.Min(_sizes[offset], before[offset]);
        }
    }

    /// <summary>Whether the batches that end between two offsets have at least so many bytes.</summary>
    public bool HasBytes(long from, long end, int bytes)
    {
        for (long offset = from; from >= Start && offset < Math.Min(end, End) && bytes > 0; offset++)
        {
            bytes -= _sizes[(int)offset];
        }

        return bytes <= 0;
    }

    private bool MayLack(int offset, CommittedLog committed) =>
        !_entries[offset].HasRecord && (committed.IsObsolete(offset) || (committed.MayExpire(offset) && RevivedWithout(offset, committed) is null));

    private void Forget(int from)
    {
        if (from < End)
        {
            _sizes.RemoveRange(from, End - from);
            _entries.RemoveRange(from, End - from);
            _agreed = Math.Min(_agreed, from);
        }
    }

    private void FillUpTo(long offset)
    {
        while (End < offset)
        {
            _entries.Add(LogEntry.None);
            _sizes.Add(0);
        }
    }

    /// <summary>Leaders find out from the cache where a follower has to truncate, so a wrong entry costs records, but only much later.</summary>
    private void CheckEpochs(PartitionLog log, int from)
    {
        _epochs = log.Epochs.Entries;
        for (int offset = Math.Max(from, (int)Start); offset < End; offset++)
        {
            if (_entries[offset].Epoch is >= 0 and var epoch && log.Epochs.EpochOf(offset) != epoch)
            {
                throw new InvariantException(
                    $"the epoch cache of {log.TopicPartition} on broker {broker} has epoch {log.Epochs.EpochOf(offset)} for offset {offset}, but the batch has epoch {epoch}");
            }
        }
    }

    private void Read(PartitionLog log)
    {
        var (error, memory, length) = log.ReadToMemory(End, int.MaxValue, minOneMessage: true, long.MaxValue);
        using (memory)
        {
            if (error != ErrorCode.None)
            {
                throw new InvariantException($"{log.TopicPartition} cannot be read at offset {End}: {error}");
            }

            if (memory is null || length == 0)
            {
                FillUpTo(log.LogEndOffset);
                return;
            }

            var batches = new RecordBatchEnumerator(memory.Memory.Span[..length]);
            while (batches.MoveNext())
            {
                var batch = batches.Current;
                FillUpTo(batch.BaseOffset);
                _entries.AddRange(LogEntry.Of(memory.Memory.Slice(batches.Position, batch.SizeInBytes)).AsSpan(End - (int)batch.BaseOffset));
                _sizes.AddRange(new int[End - _sizes.Count]);
                _sizes[^1] = batch.SizeInBytes;
            }
        }
    }
}
