using Barnabas.Broker.Partitions;
using Barnabas.Broker.Peers;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Records;

namespace Barnabas.Broker.Groups;

/// <summary>Has the leaders of partitions search for their <see cref="RecordsEnd"/>, in one request to each. Thread-safe.</summary>
internal sealed class RecordsEndLookup(int nodeId, PartitionTable partitions, PeerQuestions peers, DiskThreads disk, TimeProvider time)
{
    /// <summary>Leaves out the partitions whose leaders have no result in time.</summary>
    public async Task<IEnumerable<Found>> FindAsync(IEnumerable<Wanted> searches, TopicsImage topics)
    {
        var byLeader = searches.GroupBy(search => topics.Partition(search.Id.Topic, search.Id.Partition)!.Leader);
        var found = await Task.WhenAll(byLeader.Select(same => same.Key == nodeId ? SearchAsync([.. same]) : AskAsync(same.Key, [.. same])))
            .ConfigureAwait(false);
        return found.SelectMany(static ofLeader => ofLeader ?? []);
    }

    private static ListOffsetsRequest RequestFor(Wanted[] searches, short version) => new()
    {
        ReplicaId = -1,
        Topics =
        [
            .. searches.GroupBy(static search => search.Id.Topic).Select(topic => new ListOffsetsRequest.ListOffsetsTopic
            {
                Name = topic.Key,
                Partitions =
                [
                    .. topic.Select(search => new ListOffsetsRequest.ListOffsetsPartition
                    {
                        PartitionIndex = search.Id.Partition,
                        Timestamp = ListOffsetsTimestamp.Latest,
                        UnknownTaggedFields = version >= RecordsEnd.FirstVersion ? search.Range.ToFields() : null,
                    }),
                ],
            }),
        ],
    };

    private static List<Found> ResultsIn(ListOffsetsResponse response) =>
    [
        .. from topic in response.Topics
           from partition in topic.Partitions
           let end = RecordsEnd.FoundIn(partition.UnknownTaggedFields)
           where end is not null
           select new Found(new TopicPartition(topic.Name, partition.PartitionIndex), end.Value),
    ];

    private Task<List<Found>?> AskAsync(int leader, Wanted[] searches) =>
        peers.AskAsync<ListOffsetsResponse, List<Found>>(leader, ApiKey.ListOffsets, version => RequestFor(searches, version), ResultsIn);

    private async Task<List<Found>?> SearchAsync(Wanted[] searches)
    {
        try
        {
            return await disk.Run(() => Search(searches)).WaitAsync(PeerQuestions.RequestTimeout, time).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            return null;
        }
    }

    private List<Found> Search(Wanted[] searches)
    {
        List<Found> found = [];
        foreach (var (id, range) in searches)
        {
            if (partitions.Find(id.Topic, id.Partition, out Partition? led) == ErrorCode.None && range.FindIn(led!) is { } end)
            {
                found.Add(new Found(id, end));
            }
        }

        return found;
    }

    internal readonly record struct Wanted(TopicPartition Id, RecordsEnd Range);

    internal readonly record struct Found(TopicPartition Id, long End);
}
