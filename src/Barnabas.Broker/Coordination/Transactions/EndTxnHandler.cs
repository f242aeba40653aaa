using Barnabas.Broker.Groups;
using Barnabas.Broker.Requests;
using Barnabas.Coordination.Transactions;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Transactions;

/// <summary>
/// EndTxn: commits or aborts. v2 adds the error PRODUCER_FENCED; with v5 (transaction.version 2, KIP-890) each commit or abort gives the producer a new epoch.
/// The response is sent once the decision is replicated; the markers follow. Thread-safe.
/// </summary>
internal sealed class EndTxnHandler(TransactionCoordinator coordinator) : GroupApiHandler<EndTxnRequest, EndTxnResponse>
{
    private const short FirstVersionWithFenced = 2;
    private const short FirstVersionWithEpochs = 5;

    private protected override EndTxnResponse? Authorize(RequestContext context, EndTxnRequest request) =>
        context.May(Right.WriteTransactionalId, request.TransactionalId) ? null : new() { ErrorCode = ErrorCode.TransactionalIdAuthorizationFailed };

    protected override async Task<EndTxnResponse> AnswerAsync(RequestContext context, EndTxnRequest request)
    {
        if (request.TransactionalId.Length == 0)
        {
            return new() { ErrorCode = ErrorCode.InvalidRequest };
        }

        var end = new EndRequest(request.TransactionalId, request.ProducerId, request.ProducerEpoch, request.Committed, context.ApiVersion >= FirstVersionWithEpochs);
        var answer = await coordinator.AskAsync<ProducerAnswer>(request.TransactionalId, (shard, decision, reply) => shard.Endings.End(decision, end, reply)).ConfigureAwait(false);
        if (answer.Response is not { Error: ErrorCode.None } ended)
        {
            var error = answer.Response?.Error ?? answer.Error;
            return new() { ErrorCode = error == ErrorCode.ProducerFenced && context.ApiVersion < FirstVersionWithFenced ? ErrorCode.InvalidProducerEpoch : error };
        }

        return end.EndsEpoch ? new() { ProducerId = ended.ProducerId, ProducerEpoch = ended.ProducerEpoch } : new();
    }
}
