using System.Runtime.CompilerServices;

namespace Barnabas.Storage.Producers;

/// <summary>
/// The state of one idempotent or transactional producer in a log: its epoch, its last five batches, and the start of its open transaction. Owned by its
/// <see cref="ProducerStateManager"/>.
/// </summary>
internal sealed class ProducerStateEntry(long producerId)
{
    public const int BatchesKept = 5;

    public const short NoEpoch = -1;
    public const int NoSequence = -1;
    public const long NoOffset = -1;

    private BatchRing _batches;
    private int _first;
    private int _count;

    /// <summary>The last offset of the batch before the remembered ones. A producer has at most five in flight, so that one has been acknowledged.</summary>
    private long _evictedOffset = NoOffset;

    public long ProducerId { get; } = producerId;

    public short Epoch { get; private set; } = NoEpoch;

    public int CoordinatorEpoch { get; set; } = -1;

    /// <summary>The largest timestamp of the last batch, in milliseconds since the epoch.</summary>
    public long LastTimestamp { get; private set; } = -1;

    /// <summary>
    /// The time of the last append in milliseconds since the epoch, or a later time if that is unknown. It is -1 between the
    /// replay of a batch and <see cref="ProducerStateManager.EndReplay"/>.
    /// </summary>
    public long LastAppended { get; set; } = -1;

    /// <summary>-1 if no transaction is open.</summary>
    public long CurrentTransactionFirstOffset { get; set; } = NoOffset;

    public int LastSequence => _count == 0 ? NoSequence : Last.LastSequence;

    public long LastDataOffset => _count == 0 ? NoOffset : Last.LastOffset;

    public int LastOffsetDelta => _count == 0 ? 0 : Last.OffsetDelta;

    /// <summary>How many remembered batches precede the last one.</summary>
    public int EarlierBatches => Math.Max(_count - 1, 0);

    private ref readonly BatchMetadata Last => ref _batches[(_first + _count - 1) % BatchesKept];

    /// <summary>A remembered batch. The oldest has the index 0.</summary>
    public BatchMetadata BatchAt(int index) => _batches[(_first + index) % BatchesKept];

    /// <summary>The last offset of the latest committed batch of this epoch, -1 if the epoch has no batch, or null if that is unknown.</summary>
    public long? LastCommittedOffset(long highWatermark)
    {
        for (int i = _count - 1; i >= 0; i--)
        {
            if (_batches[(_first + i) % BatchesKept].LastOffset is var last && last < highWatermark)
            {
                return last;
            }
        }

        if (_evictedOffset != NoOffset)
        {
            return _evictedOffset < highWatermark ? _evictedOffset : null;
        }

        // A snapshot may have only the last batch, so others may precede the remembered ones.
        return _count == 0 || _batches[_first].FirstSequence == 0 ? LastDataOffset : null;
    }

    /// <summary>Finds the remembered batch with exactly this epoch and these sequence numbers.</summary>
    public bool TryFindDuplicate(short epoch, int firstSequence, int lastSequence, out BatchMetadata duplicate)
    {
        if (epoch == Epoch)
        {
            for (int i = 0; i < _count; i++)
            {
                ref readonly BatchMetadata batch = ref _batches[(_first + i) % BatchesKept];
                if (batch.FirstSequence == firstSequence && batch.LastSequence == lastSequence)
                {
                    duplicate = batch;
                    return true;
                }
            }
        }

        duplicate = default;
        return false;
    }

    public void Add(short epoch, in BatchMetadata batch)
    {
        UpdateEpoch(epoch);
        if (_count == BatchesKept)
        {
            _evictedOffset = _batches[_first].LastOffset;
            _first = (_first + 1) % BatchesKept;
            _count--;
        }

        _batches[(_first + _count) % BatchesKept] = batch;
        _count++;
        LastTimestamp = batch.Timestamp;
    }

    /// <summary>A new epoch starts with sequence 0 and no batches.</summary>
    public void UpdateEpoch(short epoch)
    {
        if (epoch != Epoch)
        {
            Epoch = epoch;
            _first = 0;
            _count = 0;
            _evictedOffset = NoOffset;
        }
    }

    /// <summary>Notes the timestamp of a marker or of a snapshot's entry, which stands in for the time of the append.</summary>
    public void Touch(long timestamp)
    {
        LastTimestamp = timestamp;
        LastAppended = Math.Max(LastAppended, timestamp);
    }

    public static ProducerStateEntry Import(BinaryReader reader)
    {
        var entry = new ProducerStateEntry(reader.ReadInt64())
        {
            Epoch = reader.ReadInt16(),
            CoordinatorEpoch = reader.ReadInt32(),
            LastTimestamp = reader.ReadInt64(),
            CurrentTransactionFirstOffset = reader.ReadInt64(),
            _evictedOffset = reader.ReadInt64(),
            _count = reader.ReadByte(),
        };
        for (int i = 0; i < entry._count; i++)
        {
            entry._batches[i] = new BatchMetadata(reader.ReadInt32(), reader.ReadInt64(), reader.ReadInt32(), reader.ReadInt64());
        }

        return entry;
    }

    /// <summary>Writes all that a replay of the producer's batches would restore.</summary>
    public void Export(BinaryWriter writer)
    {
        writer.Write(ProducerId);
        writer.Write(Epoch);
        writer.Write(CoordinatorEpoch);
        writer.Write(LastTimestamp);
        writer.Write(CurrentTransactionFirstOffset);
        writer.Write(_evictedOffset);
        writer.Write((byte)_count);
        for (int i = 0; i < _count; i++)
        {
            ref readonly BatchMetadata batch = ref _batches[(_first + i) % BatchesKept];
            writer.Write(batch.LastSequence);
            writer.Write(batch.LastOffset);
            writer.Write(batch.OffsetDelta);
            writer.Write(batch.Timestamp);
        }
    }

    [InlineArray(BatchesKept)]
    private struct BatchRing
    {
        private BatchMetadata _element;
    }
}
