using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Storage.Records;

namespace Barnabas.Broker.Schemas;

/// <summary>
/// Puts the registry's queries to brokers that ignore them, as the requests of a consumer. For these, this broker needs READ on <c>_schemas</c> and DESCRIBE on
/// the other registries' group. Thread-safe.
/// </summary>
internal sealed class ApacheBrokers(RegistryPeers peers)
{
    /// <summary>A replica compares the leader epoch before the offset, so an offset beyond the end gets an immediate response without records.</summary>
    public Task<RegistryReply> ProbeAsync(int brokerId, RegistryQuery query) => FetchAsync(brokerId, query with { Offset = long.MaxValue }, partition =>
        partition.ErrorCode switch
        {
            ErrorCode.None or ErrorCode.OffsetOutOfRange or ErrorCode.OffsetNotAvailable or ErrorCode.UnknownLeaderEpoch => new() { Number = query.LeaderEpoch },
            ErrorCode.FencedLeaderEpoch => new() { Number = query.LeaderEpoch + 1 },
            var error => Refused(brokerId, error),
        });

    public async Task<RegistryReply> ReadAsync(int leader, RegistryQuery query)
    {
        // Unlike Fetch, ListOffsets refuses while a new leader's high watermark is behind that of its predecessor (KIP-207).
        var end = await OffsetAsync(leader, query, ListOffsetsTimestamp.Latest).ConfigureAwait(false);
        var start = end.Error == ErrorCode.None && query.Offset == 0 ? await OffsetAsync(leader, query, ListOffsetsTimestamp.Earliest).ConfigureAwait(false) : new();
        if (end.Error != ErrorCode.None || start.Error != ErrorCode.None)
        {
            return end.Error != ErrorCode.None ? end : start;
        }

        return await FetchAsync(leader, query with { Offset = Math.Max(query.Offset, start.Number) }, partition =>
            partition.ErrorCode != ErrorCode.None ? Refused(leader, partition.ErrorCode)
            : partition.DivergingEpoch.EndOffset >= 0 ? Refused(leader, ErrorCode.OffsetOutOfRange)
            : new() { Number = end.Number, Data = partition.Records.IsNull ? default : partition.Records.Memory.ToArray() }).ConfigureAwait(false);
    }

    public Task<RegistryReply> CountMembersAsync(int coordinator, string group) => peers.AskAsync<DescribeGroupsResponse>(
        coordinator,
        RegistryQueryKind.Members,
        new DescribeGroupsRequest { Groups = [group] },
        response => response.Groups is [var described] ? OtherRegistries.MembersOf(described) : Refused(coordinator, ErrorCode.UnknownServerError));

    private static RegistryReply Refused(int brokerId, ErrorCode error) => new(error, $"broker {brokerId} responds with {error}");

    private Task<RegistryReply> OffsetAsync(int leader, RegistryQuery query, long timestamp) => peers.AskAsync<ListOffsetsResponse>(
        leader,
        query.Kind,
        new ListOffsetsRequest
        {
            ReplicaId = -1,
            Topics = [new() { Name = SchemasTopic.Name, Partitions = [new() { CurrentLeaderEpoch = query.LeaderEpoch, Timestamp = timestamp }] }],
        },
        response => response.Topics is not [{ Partitions: [var partition] }] ? Refused(leader, ErrorCode.UnknownServerError)
            : partition.ErrorCode != ErrorCode.None ? Refused(leader, partition.ErrorCode)
            : new() { Number = partition.Offset });

    private Task<RegistryReply> FetchAsync(int brokerId, RegistryQuery query, Func<FetchResponse.PartitionData, RegistryReply> read)
    {
        FetchRequest.FetchPartition wanted = new()
        {
            CurrentLeaderEpoch = query.LeaderEpoch,
            FetchOffset = query.Offset,
            LastFetchedEpoch = query.LastEpoch,
            PartitionMaxBytes = RegistryReplica.PageBytes,
        };
        return peers.AskAsync<FetchResponse>(
            brokerId,
            query.Kind,
            new FetchRequest { Topics = [new() { Topic = SchemasTopic.Name, TopicId = query.TopicId, Partitions = [wanted] }] },
            response => response.Responses is [{ Partitions: [var partition] }] ? read(partition)
                : Refused(brokerId, response.ErrorCode == ErrorCode.None ? ErrorCode.ThrottlingQuotaExceeded : response.ErrorCode));
    }
}
