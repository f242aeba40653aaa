using Barnabas.Network.Brokers;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Messages;
using Barnabas.Storage.Records;

namespace Barnabas.Broker.Replication;

/// <summary>Asks a leader about its log, between two fetches on the same connection. Each call throws a <see cref="BrokerLinkException"/> without a response.</summary>
internal sealed class LeaderOffsets(BrokerLink link, int brokerId, CancellationToken stopping)
{
    public async Task<ListOffsetsResponse.ListOffsetsPartitionResponse> ListAsync(TopicPartition id, int leaderEpoch, long timestamp)
    {
        var request = new ListOffsetsRequest
        {
            ReplicaId = brokerId,
            Topics = [new() { Name = id.Topic, Partitions = [new() { PartitionIndex = id.Partition, CurrentLeaderEpoch = leaderEpoch, Timestamp = timestamp }] }],
        };
        using var answer = await link.AskAsync(ApiKey.ListOffsets, _ => request, stopping).ConfigureAwait(false);
        return answer.Response.Topics[0].Partitions[0];
    }

    /// <summary>Returns where an epoch ends in the leader's log.</summary>
    public async Task<OffsetForLeaderEpochResponse.EpochEndOffset> EndOfAsync(TopicPartition id, int leaderEpoch, int epoch)
    {
        var request = new OffsetForLeaderEpochRequest
        {
            ReplicaId = brokerId,
            Topics = [new() { Topic = id.Topic, Partitions = [new() { Partition = id.Partition, CurrentLeaderEpoch = leaderEpoch, LeaderEpoch = epoch }] }],
        };
        using var answer = await link.AskAsync(ApiKey.OffsetForLeaderEpoch, _ => request, stopping).ConfigureAwait(false);
        return answer.Response.Topics[0].Partitions[0];
    }
}
