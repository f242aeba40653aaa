using Barnabas.Broker.Groups;
using Barnabas.Broker.Requests;
using Barnabas.Coordination.Transactions;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using State = Barnabas.Protocol.Messages.DescribeTransactionsResponse.TransactionStateData;

namespace Barnabas.Broker.Transactions;

/// <summary>DescribeTransactions: the state of the transactions of the given transactional ids. Thread-safe.</summary>
internal sealed class DescribeTransactionsHandler(TransactionCoordinator coordinator) : GroupApiHandler<DescribeTransactionsRequest, DescribeTransactionsResponse>
{
    /// <summary>Needs DESCRIBE on each transactional id, which is checked with the id. Topics that the client may not describe are left out.</summary>
    private protected override DescribeTransactionsResponse? Authorize(RequestContext context, DescribeTransactionsRequest request) => null;

    protected override async Task<DescribeTransactionsResponse> AnswerAsync(RequestContext context, DescribeTransactionsRequest request) =>
        new() { TransactionStates = [.. await Task.WhenAll(request.TransactionalIds.Select(id => DescribeAsync(context, id))).ConfigureAwait(false)] };

    private async Task<State> DescribeAsync(RequestContext context, string id)
    {
        if (!context.May(Right.DescribeTransactionalId, id))
        {
            return new() { TransactionalId = id, ErrorCode = ErrorCode.TransactionalIdAuthorizationFailed };
        }

        if (id.Length == 0)
        {
            return new() { TransactionalId = id, ErrorCode = ErrorCode.InvalidRequest };
        }

        var describe = TransactionCoordinator.Copying<State>(
            context.Memory,
            shard => TransactionSizes.OfDescription(shard, id),
            (shard, decision, reply) => decision.Reply(reply, Describe(id, shard.Find(id))));
        var answer = await coordinator.AskAsync(id, describe).ConfigureAwait(false);
        answer.Response?.Topics.RemoveAll(topic => !context.Has(Right.DescribeTopic, topic.Topic));
        return answer.Response ?? new() { TransactionalId = id, ErrorCode = answer.Error };
    }

    private static State Describe(string id, Transaction? known) => known is null
        ? new() { TransactionalId = id, ErrorCode = ErrorCode.TransactionalIdNotFound }
        : new()
        {
            TransactionalId = id,
            TransactionState = known.Status.ToString(),
            TransactionTimeoutMs = known.TimeoutMs,
            TransactionStartTimeMs = known.StartedMs,
            ProducerId = known.ProducerId,
            ProducerEpoch = known.ProducerEpoch,
            Topics = [.. known.ByTopic().Select(static topic => new DescribeTransactionsResponse.TopicData { Topic = topic.Key, Partitions = [.. topic] })],
        };
}
