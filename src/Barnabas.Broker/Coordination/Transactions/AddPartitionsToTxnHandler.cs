using System.Collections.Immutable;
using Barnabas.Broker.Groups;
using Barnabas.Broker.Requests;
using Barnabas.Coordination.Transactions;
using Barnabas.Metadata;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Topic = Barnabas.Protocol.Messages.AddPartitionsToTxnRequest.AddPartitionsToTxnTopic;
using TopicResult = Barnabas.Protocol.Messages.AddPartitionsToTxnResponse.AddPartitionsToTxnTopicResult;

namespace Barnabas.Broker.Transactions;

/// <summary>
/// AddPartitionsToTxn: v0 to v3 come from clients and add partitions to one transaction; v2 adds the error PRODUCER_FENCED; v4 and v5 come from brokers, for
/// many transactions at once, and can also just verify that the partitions were added. Thread-safe.
/// </summary>
internal sealed class AddPartitionsToTxnHandler(TransactionCoordinator coordinator, Func<MetadataImage> image)
    : GroupApiHandler<AddPartitionsToTxnRequest, AddPartitionsToTxnResponse>
{
    private const short FirstVersionOfBrokers = 4;
    private const short FirstVersionWithFenced = 2;
    private const short VersionWithEpochs = 2;

    /// <summary>Clients also need WRITE on each topic, which is checked with the topic.</summary>
    private protected override AddPartitionsToTxnResponse? Authorize(RequestContext context, AddPartitionsToTxnRequest request)
    {
        if (context.ApiVersion >= FirstVersionOfBrokers)
        {
            return context.May(Right.ClusterAction) ? null : new() { ErrorCode = ErrorCode.ClusterAuthorizationFailed };
        }

        return context.May(Right.WriteTransactionalId, request.V3AndBelowTransactionalId)
            ? null
            : new() { ResultsByTopicV3AndBelow = Answer(request.V3AndBelowTopics, static _ => ErrorCode.TransactionalIdAuthorizationFailed) };
    }

    protected override async Task<AddPartitionsToTxnResponse> AnswerAsync(RequestContext context, AddPartitionsToTxnRequest request)
    {
        if (context.ApiVersion < FirstVersionOfBrokers)
        {
            var results = await AddAsync(context, request).ConfigureAwait(false);
            if (context.ApiVersion < FirstVersionWithFenced)
            {
                results.ForEach(static topic => topic.ResultsByPartition.ForEach(static partition =>
                    partition.PartitionErrorCode = partition.PartitionErrorCode == ErrorCode.ProducerFenced ? ErrorCode.InvalidProducerEpoch : partition.PartitionErrorCode));
            }

            return new() { ResultsByTopicV3AndBelow = results };
        }

        context.Quotas?.Exempt();
        var answers = await Task.WhenAll(request.Transactions.Select(async transaction => new AddPartitionsToTxnResponse.AddPartitionsToTxnResult
        {
            TransactionalId = transaction.TransactionalId,
            TopicResults = await AskAsync(
                new(transaction.TransactionalId, transaction.ProducerId, transaction.ProducerEpoch, PartitionsOf(transaction.Topics), VersionWithEpochs),
                transaction.Topics,
                transaction.VerifyOnly).ConfigureAwait(false),
        })).ConfigureAwait(false);
        return new() { ResultsByTransaction = [.. answers] };
    }

    /// <summary>A single unknown or unauthorized topic fails the whole request.</summary>
    private Task<List<TopicResult>> AddAsync(RequestContext context, AddPartitionsToTxnRequest request)
    {
        var current = image();
        var forbidden = request.V3AndBelowTopics.Select(static topic => topic.Name).Where(topic => !context.May(Right.WriteTopic, topic)).ToHashSet();
        var errors = new Dictionary<TransactionPartition, ErrorCode>();
        foreach (var partition in PartitionsOf(request.V3AndBelowTopics))
        {
            if (TopicName.IsInternal(partition.Topic) || forbidden.Contains(partition.Topic))
            {
                errors[partition] = ErrorCode.TopicAuthorizationFailed;
            }
            else if (current.Topics.Partition(partition.Topic, partition.Index) is null)
            {
                errors[partition] = ErrorCode.UnknownTopicOrPartition;
            }
        }

        return errors.Count > 0
            ? Task.FromResult(Answer(request.V3AndBelowTopics, partition => errors.GetValueOrDefault(partition, ErrorCode.OperationNotAttempted)))
            : AskAsync(
                new(request.V3AndBelowTransactionalId, request.V3AndBelowProducerId, request.V3AndBelowProducerEpoch, PartitionsOf(request.V3AndBelowTopics), Version: 0),
                request.V3AndBelowTopics,
                verifyOnly: false);
    }

    private async Task<List<TopicResult>> AskAsync(EnlistRequest request, List<Topic> topics, bool verifyOnly)
    {
        if (request.TransactionalId.Length == 0)
        {
            return Answer(topics, static _ => ErrorCode.InvalidRequest);
        }

        var answer = await coordinator.EnlistAsync(request, adds: !verifyOnly).ConfigureAwait(false);
        return Answer(topics, answer.ErrorOf);
    }

    private static ImmutableHashSet<TransactionPartition> PartitionsOf(List<Topic> topics) =>
        [.. topics.SelectMany(static topic => topic.Partitions.Select(index => new TransactionPartition(topic.Name, index)))];

    private static List<TopicResult> Answer(List<Topic> topics, Func<TransactionPartition, ErrorCode> errorOf) => topics.ConvertAll(topic => new TopicResult
    {
        Name = topic.Name,
        ResultsByPartition = topic.Partitions.ConvertAll(index => new AddPartitionsToTxnResponse.AddPartitionsToTxnPartitionResult
        {
            PartitionIndex = index,
            PartitionErrorCode = errorOf(new(topic.Name, index)),
        }),
    });
}
