using Barnabas.Broker.Groups;
using Barnabas.Broker.Requests;
using Barnabas.Coordination.Transactions;
using Barnabas.Metadata;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Transactions;

/// <summary>
/// AddOffsetsToTxn: adds the partition with a group's offsets to a transaction. v2 adds the error PRODUCER_FENCED. Clients with transaction.version 2 do not send it.
/// Thread-safe.
/// </summary>
internal sealed class AddOffsetsToTxnHandler(TransactionCoordinator coordinator, GroupCoordinator groups) : GroupApiHandler<AddOffsetsToTxnRequest, AddOffsetsToTxnResponse>
{
    private const short FirstVersionWithFenced = 2;

    private protected override AddOffsetsToTxnResponse? Authorize(RequestContext context, AddOffsetsToTxnRequest request) =>
        !context.May(Right.WriteTransactionalId, request.TransactionalId) ? new() { ErrorCode = ErrorCode.TransactionalIdAuthorizationFailed }
        : !context.May(Right.ReadGroup, request.GroupId) ? new() { ErrorCode = ErrorCode.GroupAuthorizationFailed }
        : null;

    protected override async Task<AddOffsetsToTxnResponse> AnswerAsync(RequestContext context, AddOffsetsToTxnRequest request)
    {
        if (request.TransactionalId.Length == 0)
        {
            return new() { ErrorCode = ErrorCode.InvalidRequest };
        }

        var enlist = new EnlistRequest(
            request.TransactionalId, request.ProducerId, request.ProducerEpoch, [new(TopicName.ConsumerOffsets, groups.PartitionOf(request.GroupId))], Version: 0);
        var answer = await coordinator.AskAsync<PartitionsAnswer>(request.TransactionalId, (shard, decision, reply) => shard.Enlist(decision, enlist, reply)).ConfigureAwait(false);
        var error = answer.Response?.Error ?? answer.Error;
        return new() { ErrorCode = error == ErrorCode.ProducerFenced && context.ApiVersion < FirstVersionWithFenced ? ErrorCode.InvalidProducerEpoch : error };
    }
}
