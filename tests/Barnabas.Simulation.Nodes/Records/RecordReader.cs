using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;

namespace Barnabas.Simulation.Nodes.Records;

/// <summary>
/// Reads a partition from each of its replicas. Each record has to be where it was acknowledged, unless the log starts after it, or the topic is compacted and has a
/// later record with the same key. <see cref="PartitionHistory"/> checks where a log may start.
/// </summary>
internal sealed class RecordReader(World world, Client client, TopicPlan topic, TopicRoute route, int partition)
{
    public async Task CheckAsync(SortedDictionary<long, int> acknowledged)
    {
        // After unclean elections, the last leader decides what the partition has.
        var expected = topic.IsUnclean ? (await ReadAsync(() => route.LeaderOf(partition), end: 0))!.Value.Records : acknowledged;
        foreach (int node in Enumerable.Range(1, client.Nodes))
        {
            if (await ReadAsync(() => route.ReplicasOf(partition).Contains(node) ? node : null, expected.Keys.LastOrDefault(-1) + 1) is var (start, records))
            {
                if (records.Values.CountBy(static value => value).FirstOrDefault(static count => count.Value > 1) is { Value: > 1 } doubled)
                {
                    world.Fail($"{Node.NameOf(node)} has record {doubled.Key} twice in {topic.Name}-{partition}.");
                }

                foreach (var (offset, value) in expected.Where(record => record.Key >= start))
                {
                    if (topic.IsTombstone(value) && !records.ContainsKey(offset))
                    {
                        CheckDeleted(node, offset, value - TopicPlan.TombstoneDistance, records);
                        continue;
                    }

                    if (records.TryGetValue(offset, out int found) ? found != value : !IsCompactedAway(offset, value, records))
                    {
                        world.Fail($"Record {value} belongs at offset {offset} of {topic.Name}-{partition}, but {Node.NameOf(node)} has "
                            + $"{(records.ContainsKey(offset) ? found : "nothing")} there.");
                    }
                }
            }
        }
    }

    private void CheckDeleted(int node, long tombstone, int value, SortedDictionary<long, int> records)
    {
        if (records.Any(record => record.Key < tombstone && record.Value == value))
        {
            world.Fail($"{Node.NameOf(node)} has record {value} of {topic.Name}-{partition}, but not its tombstone at offset {tombstone}.");
        }
    }

    /// <summary>After an unclean election, the record that replaced it may have been truncated. A tombstone may have expired without being acknowledged.</summary>
    private bool IsCompactedAway(long offset, int value, SortedDictionary<long, int> records) =>
        topic.IsCompacted && (topic.IsUnclean || topic.IsTombstone(value + TopicPlan.TombstoneDistance)
            || records.Any(later => later.Key > offset && RecordWriter.KeyOf(later.Value) == RecordWriter.KeyOf(value)));

    /// <summary>Reads up to the high watermark, and at least up to <paramref name="end"/>. Returns null if the node has no replica.</summary>
    private async Task<(long Start, SortedDictionary<long, int> Records)?> ReadAsync(Func<int?> replica, long end)
    {
        SortedDictionary<long, int> records = [];
        (long start, long next) = (0, 0);
        while (replica() is { } node)
        {
            var request = new FetchRequest
            {
                MaxBytes = 1 << 20,
                Topics = [new() { TopicId = route.Id, Partitions = [new() { Partition = partition, FetchOffset = next, PartitionMaxBytes = 1 << 20 }] }],
            };
            var read = node > 0 ? (await client.AskAsync(node - 1, ApiKey.Fetch, request))?.Responses.FirstOrDefault()?.Partitions[0] : null;
            long before = next;
            if (read is { ErrorCode: ErrorCode.None })
            {
                next = Add(read.Records.IsNull ? default : read.Records.Memory, records) ?? next;
                if (next >= Math.Max(end, read.HighWatermark))
                {
                    return (start, records);
                }
            }
            else if (read is { ErrorCode: ErrorCode.OffsetOutOfRange } && await FindStartAsync(node) is { } found && found > next)
            {
                start = next = found;
            }

            if (next == before)
            {
                client.Log($"reads nothing at {next} of {end} in {topic.Name}-{partition} from node {node}: {read?.ErrorCode}, high watermark {read?.HighWatermark}");
                await client.PauseAsync(TimeSpan.FromSeconds(1));
                await route.RefreshAsync();
            }
        }

        return null;
    }

    private async Task<long?> FindStartAsync(int node)
    {
        const int AnyReplica = -2;
        const long Earliest = -2;
        var request = new ListOffsetsRequest
        {
            ReplicaId = AnyReplica,
            Topics = [new() { Name = topic.Name, Partitions = [new() { PartitionIndex = partition, Timestamp = Earliest }] }],
        };
        return await client.AskAsync(node - 1, ApiKey.ListOffsets, request) is { Topics: [{ Partitions: [{ ErrorCode: ErrorCode.None } found] }] } ? found.Offset : null;
    }

    /// <summary>Returns the offset after the batches, or null if there are none.</summary>
    public static long? Add(ReadOnlyMemory<byte> batches, SortedDictionary<long, int> records)
    {
        long? next = null;
        while (!batches.IsEmpty)
        {
            var header = new RecordBatchHeader(batches.Span);
            using var batch = BatchRecords.Open(batches, 1 << 24);
            foreach (var record in batch)
            {
                records[record.Offset] = record.HasValue ? BitConverter.ToInt32(record.ValueSpan) : BitConverter.ToInt32(record.KeySpan) + TopicPlan.TombstoneDistance;
            }

            next = header.NextOffset;
            batches = batches[header.SizeInBytes..];
        }

        return next;
    }
}
