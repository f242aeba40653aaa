using Barnabas.Broker.Requests;
using Barnabas.Broker.Transactions;
using Barnabas.Coordination.Transactions;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Producing;

/// <summary>
/// InitProducerId: v3 can include an earlier id and epoch (KIP-360), v4 adds the error PRODUCER_FENCED; v6 is for two-phase commit (KIP-939) and not stable in
/// Kafka. The id of a transactional producer comes from its coordinator. Thread-safe.
/// </summary>
internal sealed class InitProducerIdHandler : ApiHandler<InitProducerIdRequest, InitProducerIdResponse>
{
    private const short HighestStableVersion = 5;
    private const short FirstVersionWithFenced = 4;
    private const long NoProducerId = -1;
    private const short NoProducerEpoch = -1;

    private readonly ProducerIdAllocator _ids;
    private readonly Func<ProducerStart, string, Task<ProducerAnswer>> _startTransactional;

    internal InitProducerIdHandler(ProducerIdAllocator ids, Func<ProducerStart, string, Task<ProducerAnswer>> startTransactional)
    {
        _ids = ids;
        _startTransactional = startTransactional;
    }

    public override short HighestVersion => HighestStableVersion;

    private protected override InitProducerIdResponse? Authorize(RequestContext context, InitProducerIdRequest request)
    {
        if (request.TransactionalId is { } id)
        {
            return context.May(Right.WriteTransactionalId, id) ? null : Failed(ErrorCode.TransactionalIdAuthorizationFailed);
        }

        return context.Authorizer!.AllowsWritingSomeTopic(context) || context.May(Right.IdempotentWrite) ? null : Failed(ErrorCode.ClusterAuthorizationFailed);
    }

    protected override async ValueTask<InitProducerIdResponse?> AnswerAsync(RequestContext context, InitProducerIdRequest request)
    {
        if (ErrorOf(request) is not ErrorCode.None and var refused)
        {
            return Failed(refused);
        }

        if (request.TransactionalId is { } transactionalId)
        {
            return await StartAsync(context, transactionalId, request).ConfigureAwait(false);
        }

        var (error, producerId) = await _ids.NextAsync().ConfigureAwait(false);
        return error == ErrorCode.None ? new() { ProducerId = producerId, ProducerEpoch = 0 } : Failed(error);
    }

    private async Task<InitProducerIdResponse> StartAsync(RequestContext context, string transactionalId, InitProducerIdRequest request)
    {
        short version = context.ApiVersion;
        var start = new ProducerStart(transactionalId, request.TransactionTimeoutMs, request.ProducerId, request.ProducerEpoch);
        var started = await _startTransactional(start, context.Connection.MemoryOwner).ConfigureAwait(false);
        return started.Error switch
        {
            ErrorCode.None => new() { ProducerId = started.ProducerId, ProducerEpoch = started.ProducerEpoch },
            ErrorCode.ProducerFenced when version < FirstVersionWithFenced => Failed(ErrorCode.InvalidProducerEpoch),
            _ => Failed(started.Error),
        };
    }

    private static ErrorCode ErrorOf(InitProducerIdRequest request)
    {
        // An epoch without an id is invalid, and so is an id without an epoch. Otherwise they are ignored for a non-transactional producer, which gets a new
        // id.
        if ((request.ProducerId == NoProducerId) != (request.ProducerEpoch == NoProducerEpoch))
        {
            return ErrorCode.InvalidRequest;
        }

        return request.TransactionalId is "" ? ErrorCode.InvalidRequest : ErrorCode.None;
    }

    private static InitProducerIdResponse Failed(ErrorCode error) => new() { ErrorCode = error, ProducerId = NoProducerId, ProducerEpoch = NoProducerEpoch };
}
