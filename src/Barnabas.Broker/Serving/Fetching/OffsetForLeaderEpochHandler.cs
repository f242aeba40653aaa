using Barnabas.Broker.Partitions;
using Barnabas.Broker.Requests;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Fetching;

/// <summary>
/// OffsetForLeaderEpoch (KIP-101, KIP-320): returns where a leader epoch ends in the leader's log. v2 also checks the client's current leader epoch.
/// Thread-safe.
/// </summary>
internal sealed class OffsetForLeaderEpochHandler(PartitionTable partitions) : ApiHandler<OffsetForLeaderEpochRequest, OffsetForLeaderEpochResponse>
{
    /// <summary>Needs CLUSTER_ACTION, or DESCRIBE on each topic, which is checked with the topic.</summary>
    private protected override OffsetForLeaderEpochResponse? Authorize(RequestContext context, OffsetForLeaderEpochRequest request) => null;

    protected override ValueTask<OffsetForLeaderEpochResponse?> AnswerAsync(RequestContext context, OffsetForLeaderEpochRequest request)
    {
        var response = new OffsetForLeaderEpochResponse();
        foreach (var topic in request.Topics)
        {
            var result = new OffsetForLeaderEpochResponse.OffsetForLeaderTopicResult { Topic = topic.Topic };
            bool isAllowed = context.Has(Right.ClusterAction) || context.May(Right.DescribeTopic, topic.Topic);
            foreach (var asked in topic.Partitions)
            {
                if (!isAllowed)
                {
                    result.Partitions.Add(new() { Partition = asked.Partition, ErrorCode = ErrorCode.TopicAuthorizationFailed });
                    continue;
                }

                var answer = new OffsetForLeaderEpochResponse.EpochEndOffset { Partition = asked.Partition };
                answer.ErrorCode = partitions.FindLeader(topic.Topic, asked.Partition, asked.CurrentLeaderEpoch, out var partition);
                if (partition is not null && answer.ErrorCode == ErrorCode.None)
                {
                    (answer.LeaderEpoch, answer.EndOffset) = partition.Log.OffsetForLeaderEpoch(asked.LeaderEpoch);
                }

                result.Partitions.Add(answer);
            }

            response.Topics.Add(result);
        }

        return new(response);
    }
}
