using System.Runtime.InteropServices;
using Barnabas.Broker.Partitions;
using Barnabas.Broker.Peers;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Storage.Records;

namespace Barnabas.Broker.Groups;

/// <summary>Reads the offsets of partitions, in one request to each leader other than this broker. Thread-safe.</summary>
internal sealed class EndOffsets(PartitionTable partitions, PeerQuestions peers, Func<MetadataImage> image)
{
    /// <summary>Returns a table in which no partition is chosen yet.</summary>
    public BoundsTable NewTable() => new(image().Topics);

    /// <summary>Reads the offsets of the chosen partitions.</summary>
    public Task FillAsync(BoundsTable table)
    {
        Dictionary<int, List<TopicPartition>> byLeader = [];
        foreach (var (topic, entries) in table.Topics)
        {
            for (int index = 0; index < entries.Length; index++)
            {
                if (entries[index].IsChosen && !TryReadLocal(topic, index, ref entries[index]))
                {
                    int leader = table.Image.Partition(topic, index)!.Leader;
                    (CollectionsMarshal.GetValueRefOrAddDefault(byLeader, leader, out _) ??= []).Add(new TopicPartition(topic, index));
                }
            }
        }

        return Task.WhenAll(byLeader.Select(leader => FillFromAsync(leader.Key, leader.Value, table)));
    }

    private bool TryReadLocal(string topic, int index, ref BoundsTable.Entry entry)
    {
        if (partitions.Find(topic, index, out Partition? led) != ErrorCode.None)
        {
            return false;
        }

        entry.End = led!.HighWatermark;
        entry.Start = led.Log.LogStartOffset;
        entry.Stable = led.Log.LastStableOffset;
        return true;
    }

    private async Task FillFromAsync(int leader, List<TopicPartition> wanted, BoundsTable table)
    {
        await AskAsync(ListOffsetsTimestamp.Latest, isCommitted: false, static (topic, index, offset) => topic[index].End = offset)
            .ConfigureAwait(false);
        wanted.RemoveAll(id => table.Topics[id.Topic][id.Partition].End is null);
        if (wanted.Count > 0)
        {
            await Task.WhenAll(
                AskAsync(ListOffsetsTimestamp.Earliest, isCommitted: false, static (topic, index, offset) => topic[index].Start = offset),
                AskAsync(ListOffsetsTimestamp.Latest, isCommitted: true, static (topic, index, offset) => topic[index].Stable = offset))
                .ConfigureAwait(false);
        }

        async Task AskAsync(long timestamp, bool isCommitted, Action<BoundsTable.Entry[], int, long> note)
        {
            var answer = await peers.AskAsync(leader, RequestFor(wanted, timestamp, isCommitted), static response => response.Topics)
                .ConfigureAwait(false);
            foreach (var topic in answer ?? [])
            {
                BoundsTable.Entry[] entries = table.Topics.GetValueOrDefault(topic.Name, []);
                foreach (var partition in topic.Partitions)
                {
                    if (partition.ErrorCode == ErrorCode.None && (uint)partition.PartitionIndex < (uint)entries.Length)
                    {
                        note(entries, partition.PartitionIndex, partition.Offset);
                    }
                }
            }
        }
    }

    private static ListOffsetsRequest RequestFor(IEnumerable<TopicPartition> wanted, long timestamp, bool isCommitted) => new()
    {
        ReplicaId = -1,
        IsolationLevel = (sbyte)(isCommitted ? 1 : 0),
        Topics =
        [
            .. wanted.GroupBy(static id => id.Topic).Select(topic => new ListOffsetsRequest.ListOffsetsTopic
            {
                Name = topic.Key,
                Partitions = [.. topic.Select(
                    id => new ListOffsetsRequest.ListOffsetsPartition { PartitionIndex = id.Partition, Timestamp = timestamp })],
            }),
        ],
    };
}
