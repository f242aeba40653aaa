using Barnabas.Client.Clusters;
using Barnabas.Client.Errors;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;

namespace Barnabas.Client.Sharing.Sessions;

/// <summary>A response to either kind of <see cref="ShareCall"/>, with its records decoded. Built outside the loop's lock.</summary>
internal sealed class ShareReply
{
    /// <summary>The failure of the whole request, which ends the session.</summary>
    public KafkaException? Failure { get; init; }

    public short Version { get; init; }

    /// <summary>0 if the response does not say.</summary>
    public int LockDurationMs { get; init; }

    /// <summary>Whether the response to a fetch repeats the <see cref="SharePauseField"/>.</summary>
    public bool KnowsPauses { get; private set; }

    /// <summary>The result of each partition's acknowledgements; null for success.</summary>
    public Dictionary<PartitionId, KafkaException?> Acknowledged { get; } = [];

    public Dictionary<SessionPartition, KafkaException> FetchFailures { get; } = [];

    public Dictionary<SessionPartition, AcquiredRecords> Acquired { get; } = [];

    public List<LeaderHint> Leaders { get; } = [];

    public Dictionary<int, BrokerNode> Nodes { get; } = [];

    /// <summary>Whether an error suggests that the metadata is out of date.</summary>
    public bool NeedsMetadata => FetchFailures.Values.Concat(Acknowledged.Values).Any(static failure => failure is { IsRetriable: true });

    /// <summary>Whether an error means that the broker has dropped its locks of a partition.</summary>
    public static bool IsLeaderGone(ErrorCode error) =>
        error is ErrorCode.NotLeaderOrFollower or ErrorCode.FencedLeaderEpoch or ErrorCode.UnknownTopicOrPartition or ErrorCode.UnknownTopicId;

    public static ShareReply Of(ShareCall call, ShareFetchResponse response, short version, ShareContext context)
    {
        ShareReply reply = Begin(context, response.ErrorCode, response.ErrorMessage, version, response.AcquisitionLockTimeoutMs);
        reply.KnowsPauses = SharePauseField.In(response.UnknownTaggedFields) is not null;
        response.NodeEndpoints.ForEach(node => reply.Nodes[node.NodeId] = new(node.NodeId, node.Host, node.Port, node.Rack));
        foreach (var topic in response.Responses)
        {
            foreach (var data in topic.Partitions)
            {
                if (!call.Fetched.TryGetValue(new(topic.TopicId, data.PartitionIndex), out SessionPartition? partition))
                {
                    continue;
                }

                var (leader, epoch) = (data.CurrentLeader.LeaderId, data.CurrentLeader.LeaderEpoch);
                reply.Acknowledged[partition.Id] = reply.FailureOf(partition, data.AcknowledgeErrorCode, data.AcknowledgeErrorMessage, leader, epoch);
                if (reply.FailureOf(partition, data.ErrorCode, data.ErrorMessage, leader, epoch) is { } failure)
                {
                    reply.FetchFailures[partition] = failure;
                }
                else if (data.AcquiredRecords.Count > 0)
                {
                    reply.Acquired[partition] = new(partition.Name, data, context.Options);
                }
            }
        }

        return reply;
    }

    public static ShareReply Of(ShareCall call, ShareAcknowledgeResponse response, short version, ShareContext context)
    {
        ShareReply reply = Begin(context, response.ErrorCode, response.ErrorMessage, version, response.AcquisitionLockTimeoutMs);
        response.NodeEndpoints.ForEach(node => reply.Nodes[node.NodeId] = new(node.NodeId, node.Host, node.Port, node.Rack));
        var asked = call.Acknowledgements.ToDictionary(static one => one.Partition.Id, static one => one.Partition);
        foreach (var topic in response.Responses)
        {
            foreach (var data in topic.Partitions)
            {
                if (asked.TryGetValue(new(topic.TopicId, data.PartitionIndex), out SessionPartition? partition))
                {
                    reply.Acknowledged[partition.Id] =
                        reply.FailureOf(partition, data.ErrorCode, data.ErrorMessage, data.CurrentLeader.LeaderId, data.CurrentLeader.LeaderEpoch);
                }
            }
        }

        return reply;
    }

    /// <summary>Only a response that names the partition confirms its acknowledgements.</summary>
    public KafkaException? ResultOf(SessionPartition partition) => Acknowledged.TryGetValue(partition.Id, out KafkaException? result)
        ? result
        : new(ErrorCode.InvalidRecordState, $"{partition.Name}: the broker's response does not mention the acknowledgements.");

    private static ShareReply Begin(ShareContext context, ErrorCode error, string? message, short version, int lockDurationMs) => new()
    {
        Failure = error == ErrorCode.None ? null : ShareErrors.OfGroup(context.Group, error, message),
        Version = version,
        LockDurationMs = lockDurationMs,
    };

    private KafkaException? FailureOf(SessionPartition partition, ErrorCode error, string? message, int leader, int leaderEpoch)
    {
        if (error is ErrorCode.NotLeaderOrFollower or ErrorCode.FencedLeaderEpoch && leader >= 0 && leaderEpoch >= 0)
        {
            Leaders.Add(new(partition.Name, leader, leaderEpoch));
        }

        return error == ErrorCode.None ? null : ShareErrors.OfPartition(partition.Name, error, message);
    }
}
