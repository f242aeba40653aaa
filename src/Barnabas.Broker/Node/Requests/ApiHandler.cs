using System.Runtime.CompilerServices;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Copying;
using Barnabas.Protocol.Wire;

namespace Barnabas.Broker.Requests;

/// <summary>The base of the handlers: decodes the body and passes the message to <see cref="AnswerAsync"/>.</summary>
internal abstract class ApiHandler<TRequest, TResponse> : IApiHandler
    where TRequest : class, IRequest, IMessageType<TRequest>, new()
    where TResponse : class, IResponse
{
    public ApiKey Key { get; } = new TRequest().ApiKey;

    public virtual short LowestVersion => TRequest.LowestVersion;

    public virtual short HighestVersion => TRequest.HighestVersion;

    public ValueTask<IResponse?> HandleAsync(RequestContext context, ReadOnlyMemory<byte> body)
    {
        var request = RequestBody.Decode<TRequest>(body, context);
        if (context.Authorizer is not null && Authorize(context, request) is { } refusal)
        {
            return new(refusal);
        }

        // Producers wait during a restore. A user who may change the quotas gains nothing else from this.
        if (context is { Quotas: { } quotas, ClientId: CopyEnvelope.RestoreClientId } && context.Has(Right.AlterClusterConfigs))
        {
            quotas.Exempt();
        }

        var answer = MayWaitForDisk(context, request) ? OffloadAnswerAsync(context, request) : AnswerAsync(context, request);
        if (context.Change is { Observer: var changes })
        {
            return ReportAsync(changes, context, request, answer);
        }

        return answer.IsCompletedSuccessfully ? new(answer.Result) : AwaitAsync(answer);
    }

    /// <summary>
    /// Handles the request. Runs on the thread that received it and serves other connections too, unless <see cref="MayWaitForDisk"/> is true.
    /// </summary>
    protected abstract ValueTask<TResponse?> AnswerAsync(RequestContext context, TRequest request);

    /// <summary>Whether <see cref="AnswerAsync"/> may have to wait for a disk and so needs a thread of its own.</summary>
    protected virtual bool MayWaitForDisk(RequestContext context, TRequest request) => false;

    /// <summary>
    /// Checks the permissions that the whole request needs, before anything else happens; called only if there is an authorizer. A handler whose parts succeed
    /// or fail individually documents here which permission each needs, and checks it with that part. A handler that does not override this serves only super
    /// users.
    /// </summary>
    /// <returns>The error response, or null to continue.</returns>
    private protected virtual TResponse? Authorize(RequestContext context, TRequest request) =>
        context.Authorizer!.IsSuperUser(context.Connection) ? null : throw new ConnectionRefusedException("only super users may send this request");

    private async ValueTask<TResponse?> OffloadAnswerAsync(RequestContext context, TRequest request) =>
        await (await context.Offload(() => AnswerAsync(context, request)).ConfigureAwait(false)).ConfigureAwait(false);

    private static async ValueTask<IResponse?> ReportAsync(
        IChangeObserver changes, RequestContext context, TRequest request, ValueTask<TResponse?> answer)
    {
        TResponse response = (await answer.ConfigureAwait(false))!;
        changes.OnAnswered(context, request, response);
        return response;
    }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    private static async ValueTask<IResponse?> AwaitAsync(ValueTask<TResponse?> answer) => await answer.ConfigureAwait(false);
}
