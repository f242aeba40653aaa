using Barnabas.Metadata.Records;
using Barnabas.Protocol.MetadataRecords;

namespace Barnabas.Metadata.Images;

/// <summary>
/// Advances an image through the metadata log, batch by batch. Records between BeginTransaction and EndTransaction (KIP-868) take effect together at the end;
/// AbortTransaction drops them. Owned by one loop; the images are immutable.
/// </summary>
internal sealed class MetadataReplay
{
    private MetadataDelta? _transaction;

    /// <summary>The metadata after all completed batches and transactions.</summary>
    public MetadataImage Image { get; private set; } = MetadataImage.Empty;

    /// <summary>Whether a transaction is open.</summary>
    public bool InTransaction => _transaction is not null;

    /// <summary>Whether no meaningful record has been replayed yet.</summary>
    public bool IsEmpty { get; private set; } = true;

    /// <summary>Starts over from an image, for example that of a snapshot.</summary>
    public void Reset(MetadataImage image)
    {
        Image = image;
        IsEmpty = image.IsEmpty;
        _transaction = null;
    }

    /// <summary>
    /// Starts over from the state of another replay. If a transaction is open, only that fact is copied, because the new owner has to abort it.
    /// </summary>
    public void Reset(MetadataReplay other)
    {
        Image = other.Image;
        IsEmpty = other.IsEmpty;
        _transaction = other.InTransaction ? new MetadataDelta(Image) : null;
    }

    /// <summary>Starts over from the records of a snapshot.</summary>
    internal void Load(IEnumerable<ReadOnlyMemory<byte>> records, MetadataProvenance provenance)
    {
        var delta = new MetadataDelta(MetadataImage.Empty);
        foreach (ReadOnlyMemory<byte> record in records)
        {
            delta.Replay(MetadataRecordCodec.Decode(record).Message);
        }

        Reset(delta.Apply(provenance));
    }

    /// <summary>
    /// Applies a batch into which Apache Kafka's controller may have merged decisions. The records before a transaction take
    /// effect even if it is aborted.
    /// </summary>
    internal void ReplayMerged(IReadOnlyList<VersionedRecord> records, long baseOffset, int epoch, long timestamp, Action<MetadataChange> onChange)
    {
        int start = 0;
        for (int end = 1; end <= records.Count; end++)
        {
            if (end < records.Count && records[end].Message is not BeginTransactionRecord)
            {
                continue;
            }

            IReadOnlyList<VersionedRecord> part = end - start == records.Count ? records : [.. records.Take(start..end)];
            if (Replay(part, baseOffset + start, epoch, timestamp) is { } change)
            {
                onChange(change);
            }

            start = end;
        }
    }

    /// <summary>Applies a batch. <paramref name="timestamp"/> is when it was appended (ms).</summary>
    /// <returns>The change to publish, or null while a transaction is open.</returns>
    /// <exception cref="MetadataRecordException">A record contradicts the state. The image is unchanged.</exception>
    public MetadataChange? Replay(IReadOnlyList<VersionedRecord> records, long baseOffset, int epoch, long timestamp)
    {
        MetadataDelta delta = _transaction ?? new MetadataDelta(Image);
        bool open = InTransaction;
        bool empty = IsEmpty;
        for (int i = 0; i < records.Count; i++)
        {
            try
            {
                switch (records[i].Message)
                {
                    case BeginTransactionRecord when open:
                        throw new MetadataRecordException("A metadata transaction begins within another.");
                    case BeginTransactionRecord when !delta.IsEmpty:
                        throw new MetadataRecordException("A metadata transaction begins in the middle of a batch.");
                    case BeginTransactionRecord:
                        open = true;
                        break;
                    case EndTransactionRecord when open:
                        open = false;
                        break;
                    case AbortTransactionRecord when open:
                        open = false;
                        delta = new MetadataDelta(Image);
                        break;
                    case EndTransactionRecord or AbortTransactionRecord:
                        throw new MetadataRecordException("A metadata transaction ends without having begun.");
                    default:
                        delta.Replay(records[i].Message);
                        empty = false;
                        break;
                }
            }
            catch (MetadataRecordException e)
            {
                throw new MetadataRecordException($"Offset {baseOffset + i} of the metadata log, epoch {epoch}: {e.Message}", e);
            }
        }

        IsEmpty = empty;
        if (open)
        {
            _transaction = delta;
            return null;
        }

        _transaction = null;
        Image = delta.Apply(new MetadataProvenance(baseOffset + records.Count - 1, epoch, timestamp));
        return new MetadataChange(delta, Image);
    }
}
