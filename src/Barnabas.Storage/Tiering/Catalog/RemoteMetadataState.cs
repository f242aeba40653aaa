using System.Collections.Immutable;
using Barnabas.Protocol.StorageRecords;
using Barnabas.Protocol.Wire;
using Barnabas.Storage.Checkpoints;

namespace Barnabas.Storage.Tiering.Catalog;

/// <summary>
/// What the records of one partition of <c>__remote_log_metadata</c> say. As in Apache Kafka, a record that would move a segment
/// backwards is ignored, so records may be repeated, and the first of two competing leaders wins. Pure, and not thread-safe.
/// </summary>
internal sealed class RemoteMetadataState
{
    private readonly Dictionary<(Guid TopicId, int Partition), Entry> _partitions = [];
    private readonly Dictionary<Guid, RemoteSegment> _segments = [];
    private readonly HashSet<Guid> _abandoned = [];

    /// <summary>Every partition that has ever had a segment.</summary>
    public IEnumerable<(RemotePartition Partition, RemoteLog Log)> Logs =>
        _partitions.Values.Select(static entry => (entry.Partition, entry.Log));

    /// <summary>The id of the cluster's store, if this partition records it.</summary>
    public Guid? StoreId { get; private set; }

    public RemoteLog LogOf(RemotePartition partition) =>
        _partitions.GetValueOrDefault((partition.TopicId, partition.Partition))?.Log ?? RemoteLog.Empty;

    /// <summary>Returns null for a segment that is unknown or deleted.</summary>
    public RemoteSegment? Find(Guid segmentId) => _segments.GetValueOrDefault(segmentId);

    /// <summary>Whether an upload was given up. Its objects may still arrive after their deletion.</summary>
    public bool IsAbandoned(Guid segmentId) => _abandoned.Contains(segmentId);

    /// <summary>Applies the value of a record. Returns the segment that has changed, if any.</summary>
    /// <exception cref="ProtocolException">It cannot be decoded. Nothing has changed.</exception>
    /// <exception cref="InvalidDataException">Its type or version is unknown, or its values are impossible. Nothing has changed.</exception>
    public RemoteSegment? Replay(ReadOnlyMemory<byte> value)
    {
        var reader = new MessageReader(value);
        uint frame = reader.ReadUnsignedVarint();
        uint type = reader.ReadUnsignedVarint();
        uint version = reader.ReadUnsignedVarint();
        bool isKnown = frame == RemoteMetadataRecords.FrameVersion && version == 0;
        if (isKnown && type == RemoteLogSegmentMetadataRecord.RecordType)
        {
            var record = new RemoteLogSegmentMetadataRecord();
            record.Decode(ref reader, 0);
            return Add(record);
        }

        if (isKnown && type == RemoteLogSegmentMetadataUpdateRecord.RecordType)
        {
            var record = new RemoteLogSegmentMetadataUpdateRecord();
            record.Decode(ref reader, 0);
            return Update(record);
        }

        // The cluster's metadata says which partitions are deleted.
        return isKnown && type == RemotePartitionDeleteMetadataRecord.RecordType
            ? null
            : throw new InvalidDataException($"Its frame version is {frame}, its type {type} and its version {version}, which is not known.");
    }

    /// <summary>A state may be left out, because its record may have been unreadable.</summary>
    private static bool MayFollow(RemoteSegmentState before, RemoteSegmentState after) =>
        after > before && after <= RemoteSegmentState.DeleteFinished;

    private RemoteSegment? Add(RemoteLogSegmentMetadataRecord record)
    {
        Guid id = record.RemoteLogSegmentId.Id;
        if (record.RemoteLogSegmentState != (sbyte)RemoteSegmentState.CopyStarted || _segments.ContainsKey(id) || _abandoned.Contains(id))
        {
            return null;
        }

        if (record.StartOffset < 0 || record.EndOffset < record.StartOffset || record.EndOffset == long.MaxValue
            || record.SegmentSizeInBytes < 0 || record.SegmentLeaderEpochs.Count == 0)
        {
            throw new InvalidDataException("It describes a segment with impossible offsets, a negative size, or no leader epoch.");
        }

        var named = record.RemoteLogSegmentId.TopicIdPartition;
        if (!_partitions.TryGetValue((named.Id, named.Partition), out Entry? entry))
        {
            entry = new Entry(new RemotePartition(named.Name, named.Id, named.Partition));
            _partitions.Add((named.Id, named.Partition), entry);
        }

        ImmutableArray<EpochEntry> epochs = [.. record.SegmentLeaderEpochs.Select(static epoch => new EpochEntry(epoch.LeaderEpoch, epoch.Offset))];
        var segment = new RemoteSegment
        {
            Partition = entry.Partition,
            Id = id,
            StartOffset = record.StartOffset,
            EndOffset = record.EndOffset,
            Epochs = epochs.Sort(static (left, right) => left.Epoch.CompareTo(right.Epoch)),
            SizeInBytes = record.SegmentSizeInBytes,
            MaxTimestampMs = record.MaxTimestampMs,
            EventTimestampMs = record.EventTimestampMs,
            BrokerId = record.BrokerId,
            TxnIndexEmpty = record.TxnIndexEmpty,
            CustomMetadata = record.CustomMetadata?.ToArray(),
        };
        if (CatalogMark.IsOfCompaction(segment))
        {
            Outdate(entry, entry.Log.Finished.Concat(entry.Log.Unfinished));
        }
        else if (CatalogMark.LostSegment(segment) is { } lostId && Find(lostId) is { } lost && lost.Partition == entry.Partition)
        {
            Outdate(entry, [lost]);
        }
        else if (CatalogMark.IsOfStore(segment))
        {
            StoreId ??= id;
        }

        _segments.Add(id, segment);
        entry.Log = entry.Log.With(null, segment);
        return segment;
    }

    private void Outdate(Entry entry, IEnumerable<RemoteSegment> segments)
    {
        foreach (RemoteSegment before in segments)
        {
            RemoteSegment after = _segments[before.Id] = before with { IsOutdated = true };
            entry.Log = entry.Log.With(before, after);
        }
    }

    private RemoteSegment? Update(RemoteLogSegmentMetadataUpdateRecord record)
    {
        var state = (RemoteSegmentState)record.RemoteLogSegmentState;
        if (!_segments.TryGetValue(record.RemoteLogSegmentId.Id, out RemoteSegment? before) || !MayFollow(before.State, state))
        {
            return null;
        }

        RemoteSegment after = before with
        {
            State = state,
            BrokerId = record.BrokerId,
            EventTimestampMs = record.EventTimestampMs,
            CustomMetadata = record.CustomMetadata?.ToArray() ?? before.CustomMetadata,
        };
        if (before.State == RemoteSegmentState.CopyStarted && state >= RemoteSegmentState.DeleteStarted)
        {
            _abandoned.Add(after.Id);
        }

        if (state == RemoteSegmentState.DeleteFinished)
        {
            _segments.Remove(after.Id);
        }
        else
        {
            _segments[after.Id] = after;
        }

        Entry entry = _partitions[(after.Partition.TopicId, after.Partition.Partition)];
        entry.Log = entry.Log.With(before, after);
        return after;
    }

    private sealed class Entry(RemotePartition partition)
    {
        public RemotePartition Partition => partition;

        public RemoteLog Log { get; set; } = RemoteLog.Empty;
    }
}
