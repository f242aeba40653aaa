using System.Buffers;
using Barnabas.Broker.Backups;
using Barnabas.Broker.Topics;
using Barnabas.Coordination.Groups;
using Barnabas.Coordination.Groups.Offsets;
using Barnabas.Coordination.ShareState;
using Barnabas.Metadata;
using Barnabas.Protocol.GroupRecords;
using Barnabas.Protocol.Records;
using Barnabas.Storage.Producers;

namespace Barnabas.Cli.Restoring.Backups;

/// <summary>Rebuilds the offsets, the queues or the schemas in one partition of an internal topic from its batches. No I/O.</summary>
internal sealed class StateReplay(string topic)
{
    private readonly Dictionary<OffsetKey, CommittedOffset> _committed = [];
    private readonly Dictionary<long, Dictionary<OffsetKey, CommittedOffset>> _pending = [];
    private readonly ShareStateTable _queues = new();
    private readonly ArrayBufferWriter<byte> _schemas = new();
    private long _end;

    public void Add(PackRange range, ReadOnlyMemory<byte> batches)
    {
        if (topic == InternalTopicSettings.Schemas)
        {
            _schemas.Write(batches.Span);
            return;
        }

        if (range.Start > _end)
        {
            // Their markers may be among the missing offsets, and they must not take the outcome of a later transaction.
            _pending.Clear();
        }

        _end = range.End;
        foreach (ReadOnlyMemory<byte> batch in SavedBatches.Each(batches))
        {
            var header = new RecordBatchHeader(batch.Span);
            if (header.Attributes.IsControl)
            {
                End(header.ProducerId, TransactionMarker.TryRead(batch, out var marker) && marker.IsCommit);
                continue;
            }

            using var records = SavedBatches.Open(batch);
            foreach (Record record in records)
            {
                Replay(record, header.Attributes.IsTransactional ? header.ProducerId : null);
            }
        }
    }

    public SchemasBackup ToSchemas() => new() { WriterEpoch = 0, Batches = _schemas.WrittenSpan.ToArray() };

    /// <param name="commits">The producers whose open transactions commit.</param>
    /// <param name="topics">Those of the same point, because older records name a topic without its id.</param>
    public OffsetsBackup ToOffsets(IEnumerable<long> commits, IEnumerable<SavedTopic> topics)
    {
        foreach (long producerId in commits)
        {
            End(producerId, isCommit: true);
        }

        var groups = from entry in _committed.OrderBy(static entry => entry.Key.Partition)
                     join saved in topics on entry.Key.Topic equals saved.Name
                     where entry.Value.IsOf(saved.Id)
                     let offset = new SavedOffset(entry.Key.Partition, entry.Value.Offset, entry.Value.LeaderEpoch, entry.Value.Metadata)
                     group offset by (entry.Key.Group, saved.Id) into offsets
                     select new SavedOffsets(offsets.Key.Group, offsets.Key.Id, [.. offsets]);
        var queues = BackupContents.OfQueues(_queues.Entries.Select(static entry => (entry.Key, entry.Value.State)));
        return new OffsetsBackup { WriterEpoch = 0, Groups = [.. groups, .. queues] };
    }

    private void Replay(in Record record, long? producerId)
    {
        bool isOfQueues = topic == TopicName.ShareGroupState;
        var codec = isOfQueues ? ShareStateRecords.Codec : GroupRecordTypes.Codec;
        if (record.Key is not { } bytes || !codec.TryDecode(bytes, record.Value, out _, out var decoded))
        {
            return;
        }

        if (isOfQueues)
        {
            _queues.Replay(decoded, record.Offset);
        }
        else if (decoded.Key is OffsetCommitKey key)
        {
            Commit(new OffsetKey(key.Group, key.Topic, key.Partition), (OffsetCommitValue?)decoded.Value, record.Offset, producerId);
        }
        else if (decoded.Key is LegacyOffsetCommitKey old)
        {
            var value = decoded.Value is LegacyOffsetCommitValue had ? new OffsetCommitValue { Offset = had.Offset, Metadata = had.Metadata } : null;
            Commit(new OffsetKey(old.Group, old.Topic, old.Partition), value, record.Offset, producerId);
        }
    }

    private void Commit(OffsetKey key, OffsetCommitValue? value, long recordOffset, long? producerId)
    {
        if (value is null)
        {
            foreach (var offsets in _pending.Values.Append(_committed))
            {
                offsets.Remove(key);
            }
        }
        else if (producerId is { } producer)
        {
            _pending.TryAdd(producer, []);
            _pending[producer][key] = CommittedOffset.FromRecord(value, recordOffset);
        }
        else
        {
            _committed[key] = CommittedOffset.FromRecord(value, recordOffset);
        }
    }

    private void End(long producerId, bool isCommit)
    {
        foreach (var (key, offset) in _pending.Remove(producerId, out var offsets) && isCommit ? offsets : [])
        {
            if (!_committed.TryGetValue(key, out CommittedOffset other) || other.RecordOffset < offset.RecordOffset)
            {
                _committed[key] = offset;
            }
        }
    }
}
