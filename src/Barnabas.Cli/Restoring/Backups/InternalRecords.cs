using System.Collections.Immutable;
using Barnabas.Broker.Backups;
using Barnabas.Broker.Schemas;
using Barnabas.Coordination.Assignors;
using Barnabas.Coordination.Groups;
using Barnabas.Coordination.Groups.Offsets;
using Barnabas.Coordination.Groups.Shares;
using Barnabas.Coordination.Runtime;
using Barnabas.Coordination.ShareState;
using Barnabas.Coordination.Sharing;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.Wire;
using Barnabas.Schemas.Registry;
using Barnabas.Storage.Tiering.Catalog;

namespace Barnabas.Cli.Restoring.Backups;

/// <summary>The key and the value of a record.</summary>
internal readonly record struct PlannedRecord(byte[]? Key, byte[]? Value);

/// <summary>Makes the records of the topics in which a cluster keeps its own state. Pure.</summary>
internal static class InternalRecords
{
    /// <summary>The epoch of a new share group, and of its state, after an operator has set its offsets.</summary>
    private const int ShareEpoch = 2;

    private const int BatchBytes = 256 * 1024;

    public static IEnumerable<PlannedRecord> OfSegment(RemoteSegment segment, bool isFinished)
    {
        yield return new PlannedRecord(null, RemoteMetadataRecords.Added(segment));
        if (isFinished)
        {
            yield return new PlannedRecord(null, RemoteMetadataRecords.Updated(segment with { State = RemoteSegmentState.CopyFinished }));
        }
    }

    /// <summary>The commit gets the present time, because a group without members keeps its offsets only for so long after it.</summary>
    public static PlannedRecord OfOffset(string group, SavedTopic topic, SavedOffset saved, long nowMs)
    {
        var offset = new CommittedOffset
        {
            Offset = saved.Offset,
            LeaderEpoch = saved.LeaderEpoch,
            Metadata = saved.Metadata,
            CommitTimestampMs = nowMs,
            ExpireTimestampMs = CommittedOffset.NeverExpires,
            TopicId = topic.Id,
            RecordOffset = -1,
        };
        return Encode(GroupRecordTypes.Codec, OffsetRecords.Commit(new OffsetKey(group, topic.Name, saved.Partition), offset));
    }

    /// <summary>Tells the group coordinator which partitions have state. Otherwise it would initialize them again.</summary>
    public static IEnumerable<PlannedRecord> OfShareGroup(string group, IEnumerable<SavedOffsets> starts, Func<Guid, string> nameOf)
    {
        var partitions = Assignment.Of(
            starts.Select(static saved => (saved.TopicId, saved.Offsets.Select(static start => start.Partition))));
        StatePartitions state = StatePartitions.None with
        {
            Initialized = partitions,
            Names = partitions.Topics.ToImmutableDictionary(static topic => topic.TopicId, topic => nameOf(topic.TopicId)),
        };
        yield return Encode(GroupRecordTypes.Codec, ShareRecords.Epoch(group, ShareEpoch, metadataHash: 0));
        yield return Encode(GroupRecordTypes.Codec, ShareRecords.State(group, state));
    }

    public static PlannedRecord OfSharePartition(SharePartitionKey key, SavedOffset start, long nowMs)
    {
        IReadOnlyList<SavedRange> settled = start.Settled ?? [];
        long complete = settled.Sum(static range => range.Last - range.First + 1);
        var state = new ShareSnapshot
        {
            StateEpoch = ShareEpoch,
            StartOffset = start.Offset,
            DeliveryCompleteCount = start.Offset < 0 ? -1 : (int)Math.Min(complete, int.MaxValue),
            Batches = [.. settled.Select(static range => new StateBatch(range.First, range.Last, (sbyte)RecordState.Archived, DeliveryCount: 1))],
            CreatedMs = nowMs,
            WrittenMs = nowMs,
        };
        return Encode(ShareStateRecords.Codec, ShareStateRecords.Snapshot(key, state));
    }

    /// <summary>Returns the committed records of <c>_schemas</c>, followed by markers that leave a gap in the ids.</summary>
    /// <exception cref="InvalidRecordsException">A batch is damaged.</exception>
    public static (List<PlannedRecord> Records, RegistryState State) OfSchemas(ReadOnlyMemory<byte> batches)
    {
        List<PlannedRecord> records = [];
        RegistryState state = RegistryState.Empty;
        HeldBatches held = HeldBatches.None;
        var all = new RecordBatchEnumerator(batches.Span);
        while (all.MoveNext())
        {
            held = held.After(batches.Slice(all.Position, all.CurrentBytes.Length), Replay);
        }

        records.AddRange(state.IdGap().Select(static marker => new PlannedRecord(marker.Key, marker.Value)));
        return (records, state);

        void Replay(ReadOnlyMemory<byte> batch)
        {
            using var opened = SavedBatches.Open(batch);
            foreach (Record record in opened)
            {
                records.Add(new PlannedRecord(record.Key?.ToArray(), record.Value?.ToArray()));

                // An odd record is restored as it is, and the registry warns of it as before.
                state = state.Apply(record.KeySpan, record.ValueSpan, out _);
            }
        }
    }

    /// <summary>Packs records into batches that begin at offset 0.</summary>
    public static List<byte[]> Pack(IEnumerable<PlannedRecord> records, int leaderEpoch, long nowMs)
    {
        List<byte[]> batches = [];
        var options = new RecordBatchOptions { PartitionLeaderEpoch = leaderEpoch };
        using var builder = new RecordBatchBuilder(options);
        foreach (var (key, value) in records)
        {
            if (builder.Count > 0 && builder.UncompressedSize + (key?.Length ?? 0) + (value?.Length ?? 0) > BatchBytes)
            {
                batches.Add(builder.ToArray());
                builder.Reset(options with { BaseOffset = builder.NextOffset });
            }

            builder.Append(nowMs, key, value);
        }

        if (builder.Count > 0)
        {
            batches.Add(builder.ToArray());
        }

        return batches;
    }

    private static PlannedRecord Encode(CoordinatorRecordCodec codec, CoordinatorRecord record)
    {
        using var key = new MessageWriter();
        using var value = new MessageWriter();
        codec.EncodeKey(record, key);
        CoordinatorRecordCodec.EncodeValue(record, value);
        return new PlannedRecord(key.WrittenMemory.ToArray(), value.WrittenMemory.ToArray());
    }
}
