using Barnabas.Coordination.Runtime;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Coordination.Groups.Offsets;

/// <summary>
/// Stores offsets as part of a producer's transaction (<c>TxnOffsetCommit</c>), and ends such transactions. The offsets count when the transaction has committed. Owned by
/// the shard's loop.
/// </summary>
internal sealed class TransactionalOffsets(GroupTable groups, DeletedTopics deleted, AddedPartitions added, IGroupConfiguration configuration)
{
    /// <summary>Older clients know only ILLEGAL_GENERATION for a missing group or a stale epoch (KIP-1319).</summary>
    private const short FirstVersionWithExactErrors = 6;

    /// <summary>Stores the offsets of existing topics. An error of the group or the member is reported for every partition.</summary>
    public void Commit(Decision decision, ClientOrigin origin, TxnOffsetCommitRequest request, PendingReply<TxnOffsetCommitResponse> reply) =>
        Commit(decision, origin, request, name => decision.Topics.Find(name)?.Id ?? Guid.Empty, reply);

    /// <summary>The same, with the ids that the topics had when the request arrived. The shard's catalog may be older or newer than that.</summary>
    public void Commit(Decision decision, ClientOrigin origin, TxnOffsetCommitRequest request, Func<string, Guid> topicIdOf, PendingReply<TxnOffsetCommitResponse> reply)
    {
        var error = Check(request, origin, topicIdOf);
        var response = new TxnOffsetCommitResponse();
        foreach (var topic in request.Topics)
        {
            var topicId = topicIdOf(topic.Name);
            int knownPartitions = added.KnownPartitions(request.GroupId, topic.Name, topicId, decision.Topics);
            var answers = new TxnOffsetCommitResponse.TxnOffsetCommitResponseTopic { Name = topic.Name };
            foreach (var partition in topic.Partitions)
            {
                var outcome = error != ErrorCode.None ? error
                    : deleted.Contains(topic.Name, topicId) ? ErrorCode.UnknownTopicOrPartition
                    : IsTooLarge(partition.CommittedMetadata) ? ErrorCode.OffsetMetadataTooLarge
                    : ErrorCode.None;
                answers.Partitions.Add(new() { PartitionIndex = partition.PartitionIndex, ErrorCode = outcome });
                if (outcome == ErrorCode.None)
                {
                    decision.Append(OffsetRecords.Commit(new(request.GroupId, topic.Name, partition.PartitionIndex), new()
                    {
                        Offset = partition.CommittedOffset,
                        LeaderEpoch = partition.CommittedLeaderEpoch,
                        Metadata = partition.CommittedMetadata ?? "",
                        CommitTimestampMs = decision.NowMs,
                        ExpireTimestampMs = CommittedOffset.NeverExpires,
                        TopicId = topicId,
                        KnownPartitions = knownPartitions,
                        RecordOffset = -1,
                    }));
                }
            }

            response.Topics.Add(answers);
        }

        decision.AppendWithin(new(request.ProducerId, request.ProducerEpoch));
        decision.Reply(reply, response);
    }

    /// <summary>Writes the marker that ends a producer's transaction. The reply comes when that is committed.</summary>
    public static void End(Decision decision, TransactionOutcome outcome, PendingReply<WriteTxnMarkersResponse.WritableTxnMarkerPartitionResult> reply)
    {
        decision.EndTransaction(outcome);
        decision.Reply(reply, new() { ErrorCode = ErrorCode.None });
    }

    private ErrorCode Check(TxnOffsetCommitRequest request, ClientOrigin origin, Func<string, Guid> topicIdOf)
    {
        bool isExact = origin.ApiVersion >= FirstVersionWithExactErrors;
        if (groups.Find(request.GroupId) is not { } group)
        {
            // A client that sends a generation was once a member.
            return request.GenerationId < 0 ? ErrorCode.None : isExact ? ErrorCode.GroupIdNotFound : ErrorCode.IllegalGeneration;
        }

        var error = group.CheckOffsetCommit(request.MemberId, request.GroupInstanceId, request.GenerationId, isTransactional: true, origin.ApiVersion);
        if (error == ErrorCode.None)
        {
            error = CheckPartitions(group, request, topicIdOf);
        }

        return error == ErrorCode.FencedMemberEpoch || (error == ErrorCode.StaleMemberEpoch && !isExact) ? ErrorCode.IllegalGeneration : error;
    }

    /// <summary>A consumer group accepts older member epochs, so this check is what fences a member that has lost a partition.</summary>
    private ErrorCode CheckPartitions(Group group, TxnOffsetCommitRequest request, Func<string, Guid> topicIdOf)
    {
        foreach (var topic in request.Topics)
        {
            var topicId = topicIdOf(topic.Name);
            foreach (var partition in topic.Partitions.Where(partition => !IsTooLarge(partition.CommittedMetadata)))
            {
                var error = group.CheckPartitionCommit(request.MemberId, request.GenerationId, topic.Name, topicId, partition.PartitionIndex);
                if (error != ErrorCode.None)
                {
                    return error;
                }
            }
        }

        return ErrorCode.None;
    }

    private bool IsTooLarge(string? metadata) => metadata?.Length > configuration.Broker.OffsetMetadataMaxBytes;
}
