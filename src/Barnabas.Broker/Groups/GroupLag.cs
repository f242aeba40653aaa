using System.Diagnostics.Metrics;
using Barnabas.Broker.Metrics;
using Barnabas.Broker.Partitions;
using Barnabas.Broker.Peers;
using Barnabas.Coordination.Catalog;
using Barnabas.Coordination.Groups;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Storage;

namespace Barnabas.Broker.Groups;

/// <summary>Compares the offsets of this broker's groups with the end offsets of their partitions, in one request to each leader. Thread-safe.</summary>
internal sealed class GroupLag(PartitionTable partitions, PeerQuestions peers, Func<MetadataImage> image)
{
    /// <summary>Copies the committed offsets of a shard. Runs on the shard's loop.</summary>
    public static IEnumerable<Position> PositionsOf(GroupShard shard, ITopicCatalog topics) =>
        shard.Offsets.Current(topics).Select(static current => new Position(current.Group, current.Topic, current.Offsets));

    /// <summary>Returns the lag by group and topic, largest first. A sum with an unknown part is left out, because it would look better than it is.</summary>
    public async Task<Measurement<long>[]> MeasureAsync(IReadOnlyList<Position> positions)
    {
        var ends = await EndsAsync(positions.SelectMany(static position => position.Offsets.Select(at => new TopicPartition(position.Topic, at.Partition)))).ConfigureAwait(false);
        return
        [
            .. from position in positions
               where position.Offsets.All(at => ends.ContainsKey(new(position.Topic, at.Partition)))
               let lag = position.Offsets.Sum(at => at.Offset < 0 ? 0 : Math.Max(ends[new(position.Topic, at.Partition)] - at.Offset, 0))
               orderby lag descending
               select Instruments.Series(lag, "consumergroup", position.Group, "topic", position.Topic),
        ];
    }

    private static ListOffsetsRequest RequestFor(IEnumerable<TopicPartition> wanted) => new()
    {
        ReplicaId = -1,
        Topics =
        [
            .. wanted.GroupBy(static id => id.Topic).Select(static topic => new ListOffsetsRequest.ListOffsetsTopic
            {
                Name = topic.Key,
                Partitions = [.. topic.Select(static id => new ListOffsetsRequest.ListOffsetsPartition { PartitionIndex = id.Partition, Timestamp = ListOffsetsTimestamp.Latest })],
            }),
        ],
    };

    private async Task<Dictionary<TopicPartition, long>> EndsAsync(IEnumerable<TopicPartition> wanted)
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

    /// <summary>A group's committed offsets for a topic.</summary>
    internal sealed record Position(string Group, string Topic, (int Partition, long Offset)[] Offsets);
}
