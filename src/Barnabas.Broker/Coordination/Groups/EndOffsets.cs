using Barnabas.Broker.Partitions;
using Barnabas.Broker.Peers;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Storage;

namespace Barnabas.Broker.Groups;

/// <summary>Reads the high watermarks of partitions, in one request to each leader other than this broker. Thread-safe.</summary>
internal sealed class EndOffsets(PartitionTable partitions, PeerQuestions peers, Func<MetadataImage> image)
{
    /// <summary>Leaves out the partitions whose leader did not respond.</summary>
    public async Task<Dictionary<TopicPartition, long>> ReadAsync(IEnumerable<TopicPartition> wanted)
    {
        Dictionary<TopicPartition, long> ends = [];
        List<TopicPartition> elsewhere = [];
        foreach (var id in wanted.Distinct())
        {
            if (partitions.Find(id.Topic, id.Partition, out var led) == ErrorCode.None)
            {
                ends[id] = led!.HighWatermark;
            }
            else
            {
                elsewhere.Add(id);
            }
        }

        var topics = image().Topics;
        var answers = await Task.WhenAll(elsewhere
            .GroupBy(id => topics.Partition(id.Topic, id.Partition)?.Leader ?? PartitionRegistration.NoLeader)
            .Select(leader => peers.AskAsync(leader.Key, RequestFor(leader), static response => response.Topics))).ConfigureAwait(false);
        foreach (var topic in answers.SelectMany(static answer => answer ?? []))
        {
            foreach (var partition in topic.Partitions.Where(static partition => partition.ErrorCode == ErrorCode.None))
            {
                ends[new(topic.Name, partition.PartitionIndex)] = partition.Offset;
            }
        }

        return ends;
    }

    private static ListOffsetsRequest RequestFor(IEnumerable<TopicPartition> wanted) => new()
    {
        ReplicaId = -1,
        Topics =
        [
            .. wanted.GroupBy(static id => id.Topic).Select(static topic => new ListOffsetsRequest.ListOffsetsTopic
            {
                Name = topic.Key,
                Partitions = [.. topic.Select(
                    static id => new ListOffsetsRequest.ListOffsetsPartition { PartitionIndex = id.Partition, Timestamp = ListOffsetsTimestamp.Latest })],
            }),
        ],
    };
}
