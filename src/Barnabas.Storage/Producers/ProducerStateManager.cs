using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using Barnabas.Storage.Context;
using Barnabas.Storage.Records;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Producers;

/// <summary>
/// The idempotent and transactional producers of one log: epoch fencing, sequence checks, duplicates, open transactions and the first unstable offset. A pure
/// state machine: <see cref="Check"/> decides before a batch is written, and <see cref="Apply"/> updates the state after that, also while a log is loaded or
/// replicated. Guarded by the log's append lock.
/// </summary>
internal sealed class ProducerStateManager(ProducerCounts counts)
{
    /// <summary>A log that evicts by itself keeps at least this many, because it cannot tell whether others hold far more.</summary>
    private const int MinKeptProducers = 128;

    private readonly Dictionary<long, ProducerStateEntry> _producers = [];

    /// <summary>Open transactions by first offset.</summary>
    private readonly SortedList<long, long> _ongoing = [];

    /// <summary>Ended transactions whose marker is at or above the high watermark, as marker offsets by first offset. A replay may add millions.</summary>
    private readonly PriorityQueue<long, long> _unreplicated = new();

    /// <summary>A search for idle producers looks at all of them, so it is repeated only after this many new ones.</summary>
    private int _untilSearch;

    public IReadOnlyDictionary<long, ProducerStateEntry> Producers => _producers;

    /// <summary>The producers that have a transaction open.</summary>
    public IEnumerable<ProducerStateEntry> InTransaction => _ongoing.Values.Select(id => _producers[id]);

    /// <summary>May be read without the lock.</summary>
    public bool HasOpenTransactions => _ongoing.Count > 0;

    /// <summary>Transactions that are being verified, or whose first records have not arrived yet.</summary>
    public TransactionAdmissions Admissions { get; } = new(counts);

    /// <summary>This log's part of <see cref="ProducerCounts.Total"/>.</summary>
    public int Count => _producers.Count + Admissions.UnverifiedCount;

    /// <summary>The offset up to which batches were applied.</summary>
    public long MapEndOffset { get; private set; }

    /// <summary>The first offset of a transaction that is open or ended above the high watermark, or -1 if there is none.</summary>
    public long FirstUnstableOffset
    {
        get
        {
            long ongoing = _ongoing.Count == 0 ? long.MaxValue : _ongoing.Keys[0];
            long unreplicated = _unreplicated.TryPeek(out _, out long oldest) ? oldest : long.MaxValue;
            long first = Math.Min(ongoing, unreplicated);
            return first == long.MaxValue ? -1 : first;
        }
    }

    /// <summary>Returns the ticket for <see cref="TransactionAdmissions.Admit"/>, or null if the producer has a transaction open here in that epoch.</summary>
    public long? AskForTransaction(long producerId, short epoch, int firstSequence, long now)
    {
        // Even if the transaction is open, its marker may still overtake the batch.
        Admissions.Require();
        if (_producers.TryGetValue(producerId, out var entry) && entry.CurrentTransactionFirstOffset >= 0 && entry.Epoch == epoch)
        {
            return null;
        }

        EvictAboveCeiling();
        return Admissions.Ask(producerId, epoch, firstSequence, now);
    }

    /// <summary>Whether this sequence is the next of a known producer.</summary>
    public bool Expects(long producerId, short epoch, int sequence) =>
        _producers.TryGetValue(producerId, out ProducerStateEntry? entry) && IsInSequence(entry, epoch, sequence);

    /// <summary>Checks whether a batch with a producer id may be appended. It does not need its offsets yet.</summary>
    public ProducerCheck Check(ReadOnlyMemory<byte> batch, AppendOrigin origin)
    {
        var header = new RecordBatchHeader(batch.Span);
        if (origin is AppendOrigin.Replication or AppendOrigin.RaftLeader)
        {
            return ProducerCheck.Accepted;
        }

        if (!_producers.TryGetValue(header.ProducerId, out ProducerStateEntry? entry))
        {
            return header.Attributes is { IsTransactional: true, IsControl: false }
                ? Admissions.Check(header.ProducerId, header.ProducerEpoch, header.BaseSequence, isKnown: false)
                : ProducerCheck.Accepted;
        }

        if (header.Attributes.IsControl)
        {
            return CheckMarker(batch, header, entry, origin);
        }

        int first = header.BaseSequence;
        short epoch = header.ProducerEpoch;
        if (origin == AppendOrigin.Client && entry.TryFindDuplicate(epoch, first, header.LastSequence, out BatchMetadata duplicate))
        {
            return ProducerCheck.Repeats(duplicate);
        }

        if (epoch < entry.Epoch)
        {
            return Fenced(header, entry);
        }

        if (origin == AppendOrigin.Client && !IsInSequence(entry, epoch, first))
        {
            return ProducerCheck.Refused(
                ErrorCode.OutOfOrderSequenceNumber,
                epoch == entry.Epoch
                    ? $"Out of order sequence number for producer {header.ProducerId}: received {first}, but the last one was {entry.LastSequence}."
                    : $"Invalid sequence number for new epoch {epoch} of producer {header.ProducerId}: received {first}, not 0; the last epoch was {entry.Epoch}.");
        }

        if (header.Attributes.IsTransactional && (entry.CurrentTransactionFirstOffset < 0 || epoch != entry.Epoch))
        {
            return Admissions.Check(header.ProducerId, epoch, first, isKnown: true);
        }

        return entry.CurrentTransactionFirstOffset >= 0 && !header.Attributes.IsTransactional
            ? ProducerCheck.Refused(ErrorCode.InvalidTxnState, $"Producer {header.ProducerId} has an open transaction, but the batch is not transactional.")
            : ProducerCheck.Accepted;
    }

    /// <summary>
    /// Updates the state with a batch that has been appended. Returns true if the batch aborted a transaction; <paramref name="aborted"/> then belongs in the
    /// transaction index. <paramref name="appendedAt"/> is the current time in milliseconds since the epoch, or -1 while a log is loaded.
    /// </summary>
    public bool Apply(
        ReadOnlyMemory<byte> batch, out AbortedTransaction aborted, long appendedAt = -1, AppendOrigin origin = AppendOrigin.Replication)
    {
        aborted = default;
        var header = new RecordBatchHeader(batch.Span);
        MapEndOffset = header.NextOffset;
        if (!header.HasProducerId)
        {
            return false;
        }

        if (header.Attributes.IsControl)
        {
            return TransactionMarker.TryRead(batch, out TransactionMarker marker) && ApplyMarker(header, marker, origin, out aborted);
        }

        ProducerStateEntry entry = GetOrAdd(header.ProducerId);
        entry.Add(header.ProducerEpoch, BatchMetadata.Of(header));
        entry.LastAppended = appendedAt;
        if (header.Attributes.IsTransactional && entry.CurrentTransactionFirstOffset < 0)
        {
            entry.CurrentTransactionFirstOffset = header.BaseOffset;
            _ongoing[header.BaseOffset] = header.ProducerId;
            Admissions.OnOpened(header.ProducerId, header.ProducerEpoch);
        }

        return false;
    }

    /// <summary>
    /// Lets the batches that were replayed count as appended now. A batch does not say when it was appended, and its
    /// timestamps may be far older.
    /// </summary>
    public void EndReplay(long now)
    {
        foreach (ProducerStateEntry entry in _producers.Values)
        {
            if (entry.LastAppended < 0)
            {
                entry.LastAppended = now;
            }
        }
    }

    /// <summary>When each producer without an open transaction last wrote, in milliseconds since the epoch.</summary>
    public long[] IdleTimes(long now) => [.. Evictable().Select(entry => IdleSince(entry, now)), .. Admissions.IdleTimes];

    /// <summary>Forgets the producers that have been idle longest, but none with an open transaction.</summary>
    public void Evict(int count)
    {
        if (count > 0 && Admissions.UnverifiedCount > 0)
        {
            count -= Admissions.Evict(count, until: IdleTimes(long.MaxValue).Order().Take(count).Last());
        }

        ProducerStateEntry[] oldest = [.. Evictable().OrderBy(static entry => entry.LastDataOffset).Take(count)];
        foreach (ProducerStateEntry entry in oldest)
        {
            _producers.Remove(entry.ProducerId);
        }

        counts.OnEvicted(oldest.Length);
        if (_producers.Count < _producers.Capacity / 4)
        {
            _producers.TrimExcess();
        }
    }

    public void AdvanceMapEndOffset(long offset) => MapEndOffset = offset;

    /// <summary>Transactions that ended below the high watermark are no longer unstable.</summary>
    public void OnHighWatermark(long highWatermark)
    {
        while (_unreplicated.TryPeek(out long marker, out _) && marker < highWatermark)
        {
            _unreplicated.Dequeue();
        }
    }

    /// <summary>Returns the ended transactions that are still unstable and whose marker is below an offset.</summary>
    public (long Marker, long First)[] UnreplicatedBelow(long offset) => [.. _unreplicated.UnorderedItems.Where(ended => ended.Element < offset)];

    public void SetUnreplicated((long Marker, long First)[] transactions)
    {
        _unreplicated.Clear();
        _unreplicated.TrimExcess();
        _unreplicated.EnqueueRange(transactions);
    }

    /// <summary>Drops the transactions that are entirely below the log start.</summary>
    public void OnLogStartOffset(long logStartOffset)
    {
        OnHighWatermark(logStartOffset);
        MapEndOffset = Math.Max(MapEndOffset, logStartOffset);
    }

    /// <summary>Removes producers that have no open transaction and have been idle for <c>producer.id.expiration.ms</c>.</summary>
    public void Expire(long now, long expirationMs)
    {
        foreach ((long id, ProducerStateEntry entry) in _producers)
        {
            if (IsExpired(entry, now, expirationMs))
            {
                _producers.Remove(id);
                counts.OnRemoved(1);
            }
        }

        Admissions.Expire(now, expirationMs);
    }

    public byte[] Snapshot(bool hasAllBatches = false) => ProducerSnapshotFile.Write(_producers, hasAllBatches);

    /// <summary>
    /// Returns more than a snapshot has: all remembered batches, each of which a producer may retry after a crash, and the
    /// transactions whose markers are not replicated yet.
    /// </summary>
    public byte[] Export()
    {
        using var stream = new MemoryStream();
        using var writer = new BinaryWriter(stream);
        writer.Write(_producers.Count);
        foreach (ProducerStateEntry entry in _producers.Values)
        {
            entry.Export(writer);
        }

        writer.Write(_unreplicated.Count);
        foreach ((long marker, long first) in _unreplicated.UnorderedItems)
        {
            writer.Write(marker);
            writer.Write(first);
        }

        foreach (ProducerStateEntry entry in _producers.Values)
        {
            writer.Write(entry.LastAppended);
        }

        return stream.ToArray();
    }

    /// <summary>Replaces the state with the result of <see cref="Export"/>.</summary>
    public void Import(byte[] exported, long offset)
    {
        using var reader = new BinaryReader(new MemoryStream(exported));
        var entries = new List<ProducerStateEntry>();
        for (int count = reader.ReadInt32(); count > 0; count--)
        {
            entries.Add(ProducerStateEntry.Import(reader));
        }

        Load(entries, offset);
        for (int count = reader.ReadInt32(); count > 0; count--)
        {
            _unreplicated.Enqueue(reader.ReadInt64(), reader.ReadInt64());
        }

        // Data format 10 ends here, so its producers count as replayed.
        if (reader.BaseStream.Position < exported.Length)
        {
            entries.ForEach(entry => entry.LastAppended = reader.ReadInt64());
        }
    }

    public void Clear(long mapEndOffset)
    {
        counts.OnRemoved(_producers.Count);
        _producers.Clear();
        _ongoing.Clear();
        _unreplicated.Clear();
        _untilSearch = 0;
        MapEndOffset = mapEndOffset;
    }

    /// <summary>Replaces the state with the entries of a snapshot. None expires here, because it may be waiting to retry.</summary>
    public void Load(List<ProducerStateEntry> entries, long snapshotOffset)
    {
        Clear(snapshotOffset);
        foreach (ProducerStateEntry entry in entries)
        {
            _producers[entry.ProducerId] = entry;
            if (entry.CurrentTransactionFirstOffset >= 0)
            {
                _ongoing[entry.CurrentTransactionFirstOffset] = entry.ProducerId;
            }
        }

        counts.OnAdded(_producers.Count);
        EvictAboveCeiling();
    }

    /// <summary>
    /// Apache Kafka considers only the records' timestamps. A producer that copies last week's records would then expire while it is writing, and a batch that it
    /// retries would be appended twice.
    /// </summary>
    private static bool IsExpired(ProducerStateEntry entry, long now, long expirationMs) =>
        entry.CurrentTransactionFirstOffset < 0 && now - Math.Max(entry.LastTimestamp, entry.LastAppended) >= expirationMs;

    private static long IdleSince(ProducerStateEntry entry, long now) =>
        Math.Min(entry.LastAppended >= 0 ? entry.LastAppended : entry.LastTimestamp, now);

    private static ProducerCheck Fenced(in RecordBatchHeader header, ProducerStateEntry entry) => ProducerCheck.Refused(
        ErrorCode.InvalidProducerEpoch, $"Epoch {header.ProducerEpoch} of producer {header.ProducerId} is smaller than the last seen epoch {entry.Epoch}.");

    private static ProducerCheck CheckMarker(ReadOnlyMemory<byte> batch, in RecordBatchHeader header, ProducerStateEntry entry, AppendOrigin origin)
    {
        if (!TransactionMarker.TryRead(batch, out TransactionMarker marker))
        {
            return ProducerCheck.Accepted;
        }

        // Without an open transaction the marker is only a duplicate, and does no harm. A transaction in the highest epoch can get no later marker.
        bool isOfEarlierOne = origin == AppendOrigin.EpochEnd && header.ProducerEpoch == entry.Epoch && entry.Epoch < short.MaxValue
            && entry.CurrentTransactionFirstOffset >= 0;
        if (header.ProducerEpoch < entry.Epoch || isOfEarlierOne)
        {
            return Fenced(header, entry);
        }

        return marker.CoordinatorEpoch < entry.CoordinatorEpoch
            ? ProducerCheck.Refused(
                ErrorCode.TransactionCoordinatorFenced,
                $"Coordinator epoch {marker.CoordinatorEpoch} for producer {header.ProducerId} is smaller than the last seen one, {entry.CoordinatorEpoch}.")
            : ProducerCheck.Accepted;
    }

    private static bool IsInSequence(ProducerStateEntry entry, short epoch, int first)
    {
        if (epoch != entry.Epoch)
        {
            return first == 0 || entry.Epoch == ProducerStateEntry.NoEpoch;
        }

        int last = entry.LastSequence;
        return first == last + 1L || (first == 0 && last == int.MaxValue);
    }

    private bool ApplyMarker(in RecordBatchHeader header, in TransactionMarker marker, AppendOrigin origin, out AbortedTransaction aborted)
    {
        aborted = default;
        ProducerStateEntry entry = GetOrAdd(header.ProducerId);
        entry.UpdateEpoch(header.ProducerEpoch);
        entry.CoordinatorEpoch = marker.CoordinatorEpoch;
        entry.Touch(marker.Timestamp);
        Admissions.OnEnded(header.ProducerId, origin == AppendOrigin.EpochEnd ? header.ProducerEpoch : null);
        long first = entry.CurrentTransactionFirstOffset;
        if (first < 0)
        {
            return false;
        }

        entry.CurrentTransactionFirstOffset = ProducerStateEntry.NoOffset;
        _ongoing.Remove(first);

        // The last stable offset after this transaction: the start of the first one that is still open, or the offset after the marker.
        long stable = _ongoing.Count == 0 ? header.NextOffset : _ongoing.Keys[0];
        _unreplicated.Enqueue(header.BaseOffset, first);
        if (marker.IsCommit)
        {
            return false;
        }

        aborted = new AbortedTransaction(header.ProducerId, first, header.BaseOffset, stable);
        return true;
    }

    private IEnumerable<ProducerStateEntry> Evictable() => _producers.Values.Where(static entry => entry.CurrentTransactionFirstOffset < 0);

    /// <summary>
    /// Loading a log brings back the producers that were evicted, which could be more than the heap holds. Other logs may
    /// have filled the ceiling with idle ones, so those that may still retry stay until it is exceeded by half.
    /// </summary>
    private void EvictAboveCeiling()
    {
        long excess = counts.Total - counts.Ceiling;
        int spare = Count - _ongoing.Count - MinKeptProducers;
        if (excess <= 0 || spare < MinKeptProducers)
        {
            return;
        }

        int wanted = (int)Math.Clamp(excess, spare / 2, spare);
        if (excess > counts.Ceiling / 2)
        {
            Evict(wanted);
        }
        else if (--_untilSearch < 0)
        {
            _untilSearch = Count / 8;
            Evict(Math.Min(wanted, CountLongIdle()));
        }
    }

    /// <summary>Measures from the log's latest batch, because a replay has no clock.</summary>
    private int CountLongIdle()
    {
        if (_producers.Values.MaxBy(static entry => entry.LastDataOffset) is not { } latest)
        {
            return 0;
        }

        long now = IdleSince(latest, long.MaxValue);
        return IdleTimes(now).Count(since => now - since >= ProducerCounts.LongIdle.TotalMilliseconds);
    }

    private ProducerStateEntry GetOrAdd(long producerId)
    {
        if (!_producers.TryGetValue(producerId, out ProducerStateEntry? entry))
        {
            EvictAboveCeiling();
            entry = new ProducerStateEntry(producerId);
            _producers[producerId] = entry;
            counts.OnAdded(1);
        }

        return entry;
    }
}
