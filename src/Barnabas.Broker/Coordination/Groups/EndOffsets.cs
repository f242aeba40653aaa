using Barnabas.Broker.Partitions;
using Barnabas.Broker.Peers;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.History;
using Barnabas.Protocol.Messages;
using Barnabas.Storage;

namespace Barnabas.Broker.Groups;

/// <summary>Reads the offsets of partitions, in one request to each leader other than this broker. Thread-safe.</summary>
internal sealed class EndOffsets(PartitionTable partitions, PeerQuestions peers, Func<MetadataImage> image)
{
    /// <summary>The high watermarks. Leaves out the partitions whose leader did not respond.</summary>
    public Task<Dictionary<TopicPartition, long>> ReadAsync(IEnumerable<TopicPartition> wanted) =>
        ReadAsync(wanted, static led => led.HighWatermark, ListOffsetsTimestamp.Latest);

    /// <summary>Leaves out the partitions whose leader did not respond.</summary>
    public async Task<Dictionary<TopicPartition, LogBounds>> ReadBoundsAsync(IEnumerable<TopicPartition> wanted)
    {
        var ends = await ReadAsync(wanted).ConfigureAwait(false);
        var others = await Task.WhenAll(
            ReadAsync(ends.Keys, static led => led.Log.LogStartOffset, ListOffsetsTimestamp.Earliest),
            ReadAsync(ends.Keys, static led => led.Log.LastStableOffset, ListOffsetsTimestamp.Latest, isCommitted: true))
            .ConfigureAwait(false);
        return ends.ToDictionary(
            static end => end.Key,
            end => new LogBounds(Find(others[0], end.Key), Find(others[1], end.Key), end.Value));

        static long? Find(Dictionary<TopicPartition, long> offsets, TopicPartition id) =>
            offsets.TryGetValue(id, out long offset) ? offset : null;
    }

    private async Task<Dictionary<TopicPartition, long>> ReadAsync(
        IEnumerable<TopicPartition> wanted, Func<Partition, long> readLocal, long timestamp, bool isCommitted = false)
    {
        Dictionary<TopicPartition, long> ends = [];
        List<TopicPartition> elsewhere = [];
        foreach (var id in wanted.Distinct())
        {
            if (partitions.Find(id.Topic, id.Partition, out var led) == ErrorCode.None)
            {
                ends[id] = readLocal(led!);
            }
            else
            {
                elsewhere.Add(id);
            }
        }

        var topics = image().Topics;
        var answers = await Task.WhenAll(elsewhere
            .GroupBy(id => topics.Partition(id.Topic, id.Partition)?.Leader ?? PartitionRegistration.NoLeader)
            .Select(leader => peers.AskAsync(leader.Key, RequestFor(leader, timestamp, isCommitted), static response => response.Topics))).ConfigureAwait(false);
        foreach (var topic in answers.SelectMany(static answer => answer ?? []))
        {
            foreach (var partition in topic.Partitions.Where(static partition => partition.ErrorCode == ErrorCode.None))
            {
                ends[new(topic.Name, partition.PartitionIndex)] = partition.Offset;
            }
        }

        return ends;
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
