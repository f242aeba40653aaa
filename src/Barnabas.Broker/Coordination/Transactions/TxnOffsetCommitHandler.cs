using Barnabas.Broker.Groups;
using Barnabas.Broker.Partitions;
using Barnabas.Broker.Requests;
using Barnabas.Metadata;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Transactions;

/// <summary>
/// TxnOffsetCommit: commits offsets within a transaction. v2 adds leader epochs; v3 the member, which is then checked (KIP-447); v4 the error TRANSACTION_ABORTABLE; with v5
/// (transaction.version 2) the broker itself adds the partition with the offsets to the transaction. v6 names topics by their ids, and adds the errors
/// GROUP_ID_NOT_FOUND and STALE_MEMBER_EPOCH (KIP-1319). Thread-safe.
/// </summary>
internal sealed class TxnOffsetCommitHandler(PartitionTable partitions, GroupCoordinator groups, TransactionGate gate, Func<MetadataImage> image)
    : GroupApiHandler<TxnOffsetCommitRequest, TxnOffsetCommitResponse>
{
    private const short FirstVersionWithLoading = 2;
    private const short FirstVersionWithAbortable = 4;
    private const short FirstVersionThatAdds = 5;
    private const short FirstVersionWithTopicIds = 6;

    /// <summary>Also needs READ on each topic, which is checked with the topic.</summary>
    private protected override TxnOffsetCommitResponse? Authorize(RequestContext context, TxnOffsetCommitRequest request) =>
        !context.May(Right.WriteTransactionalId, request.TransactionalId) ? Answer(request, static _ => ErrorCode.TransactionalIdAuthorizationFailed)
        : !context.May(Right.ReadGroup, request.GroupId) ? Answer(request, static _ => ErrorCode.GroupAuthorizationFailed)
        : null;

    protected override async Task<TxnOffsetCommitResponse> AnswerAsync(RequestContext context, TxnOffsetCommitRequest request)
    {
        var current = image();
        bool hasIds = context.ApiVersion >= FirstVersionWithTopicIds;
        var unresolved = new TxnOffsetCommitRequest { Topics = hasIds ? ResolveIds(request.Topics, current.Topics) : [] };
        var forbidden = new TxnOffsetCommitRequest { Topics = context.TakeRefused(request.Topics, Right.ReadTopic, static topic => topic.Name) };
        var unknown = request.Topics
            .SelectMany(static topic => topic.Partitions.Select(partition => (topic.Name, partition.PartitionIndex)))
            .Where(partition => current.Topics.Partition(partition.Name, partition.PartitionIndex) is null)
            .ToHashSet();
        var known = new TxnOffsetCommitRequest
        {
            TransactionalId = request.TransactionalId,
            GroupId = request.GroupId,
            ProducerId = request.ProducerId,
            ProducerEpoch = request.ProducerEpoch,
            GenerationId = request.GenerationId,
            MemberId = request.MemberId,
            GroupInstanceId = request.GroupInstanceId,
            Topics = [.. request.Topics.Select(topic => new TxnOffsetCommitRequest.TxnOffsetCommitRequestTopic
            {
                Name = topic.Name,
                Partitions = topic.Partitions.FindAll(partition => !unknown.Contains((topic.Name, partition.PartitionIndex))),
            }).Where(static topic => topic.Partitions.Count > 0)],
        };
        var committed = known.Topics.Count == 0
            ? []
            : await CommitAsync(context, known, name => current.Topics.Find(name)!.Id).ConfigureAwait(false);
        var response = Answer(request, partition => unknown.Contains(partition) ? ErrorCode.UnknownTopicOrPartition : committed.GetValueOrDefault(partition));
        response.Topics.AddRange(Answer(forbidden, static _ => ErrorCode.TopicAuthorizationFailed).Topics);
        response.Topics.AddRange(Answer(unresolved, static _ => ErrorCode.UnknownTopicId).Topics);
        return response;
    }

    /// <summary>Fills in the names of the topics. Removes those with an unknown id from the list, and returns them.</summary>
    private static List<TxnOffsetCommitRequest.TxnOffsetCommitRequestTopic> ResolveIds(
        List<TxnOffsetCommitRequest.TxnOffsetCommitRequestTopic> topics, TopicsImage known)
    {
        topics.ForEach(topic => topic.Name = known.Find(topic.TopicId)?.Name ?? "");
        var unresolved = topics.FindAll(static topic => topic.Name.Length == 0);
        topics.RemoveAll(static topic => topic.Name.Length == 0);
        return unresolved;
    }

    private async Task<Dictionary<(string Topic, int Index), ErrorCode>> CommitAsync(RequestContext context, TxnOffsetCommitRequest request, Func<string, Guid> topicIdOf)
    {
        var error = request.GroupId.Length == 0 ? ErrorCode.InvalidGroupId : await EnlistAsync(context.ApiVersion, request).ConfigureAwait(false);
        TxnOffsetCommitResponse? response = null;
        if (error == ErrorCode.None)
        {
            var origin = OriginOf(context);
            var decide = groups.WithinBudget<TxnOffsetCommitResponse>(
                context.Connection.MemoryOwner,
                request.GroupId,
                shard => GroupGrowth.By(request, shard),
                (shard, decision, reply) => shard.TransactionalOffsets.Commit(decision, origin, request, topicIdOf, reply));
            var answer = await groups.AskAsync(request.GroupId, decide).ConfigureAwait(false);
            (response, error) = (answer.Response, answer.Error);
        }

        response ??= Answer(request, _ => error);
        return (from topic in response.Topics
                from partition in topic.Partitions
                group partition.ErrorCode by (topic.Name, partition.PartitionIndex) into errors
                select (errors.Key, ToClient(context.ApiVersion, errors.Last()))).ToDictionary();
    }

    /// <summary>Makes sure that the partition with the offsets belongs to the transaction, and so gets its marker.</summary>
    private async Task<ErrorCode> EnlistAsync(short version, TxnOffsetCommitRequest request)
    {
        if (partitions.Find(TopicName.ConsumerOffsets, groups.PartitionOf(request.GroupId), out var partition) != ErrorCode.None)
        {
            return ErrorCode.NotCoordinator;
        }

        var transaction = new ProducedTransaction(request.TransactionalId, adds: version >= FirstVersionThatAdds);
        transaction.Add(partition!, request.ProducerId, request.ProducerEpoch, firstSequence: 0);
        await transaction.AskAsync(gate.AskAsync).ConfigureAwait(false);
        return transaction.ErrorOf(partition!);
    }

    private static ErrorCode ToClient(short version, ErrorCode error)
    {
        error = error switch
        {
            ErrorCode.ProducerFenced => ErrorCode.InvalidProducerEpoch,
            ErrorCode.KafkaStorageError or ErrorCode.NotLeaderOrFollower => ErrorCode.NotCoordinator,
            ErrorCode.NetworkException => ErrorCode.CoordinatorLoadInProgress,
            ErrorCode.TransactionAbortable when version < FirstVersionWithAbortable => ErrorCode.InvalidTxnState,
            _ => error,
        };
        return error == ErrorCode.CoordinatorLoadInProgress && version < FirstVersionWithLoading ? ErrorCode.CoordinatorNotAvailable : error;
    }

    private static TxnOffsetCommitResponse Answer(TxnOffsetCommitRequest request, Func<(string Topic, int Index), ErrorCode> errorOf) => new()
    {
        Topics = request.Topics.ConvertAll(topic => new TxnOffsetCommitResponse.TxnOffsetCommitResponseTopic
        {
            Name = topic.Name,
            TopicId = topic.TopicId,
            Partitions = topic.Partitions.ConvertAll(partition => new TxnOffsetCommitResponse.TxnOffsetCommitResponsePartition
            {
                PartitionIndex = partition.PartitionIndex,
                ErrorCode = errorOf((topic.Name, partition.PartitionIndex)),
            }),
        }),
    };
}
