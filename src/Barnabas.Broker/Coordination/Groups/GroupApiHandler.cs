using System.Runtime.CompilerServices;
using Barnabas.Broker.Requests;
using Barnabas.Coordination.Groups;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Wire;

namespace Barnabas.Broker.Groups;

/// <summary>
/// Base class of the handlers for group requests. A coordinator may hold a request, or keep parts of it, for longer than the connection's buffer is available.
/// So the message is decoded from a copy, and the buffer is released at once.
/// </summary>
internal abstract class GroupApiHandler<TRequest, TResponse> : IApiHandler
    where TRequest : class, IRequest, IMessageType<TRequest>, new()
    where TResponse : class, IResponse
{
    public ApiKey Key { get; } = new TRequest().ApiKey;

    public short LowestVersion => TRequest.LowestVersion;

    public short HighestVersion => TRequest.HighestVersion;

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public async ValueTask<IResponse?> HandleAsync(RequestContext context, ReadOnlyMemory<byte> body)
    {
        context.Memory?.Reserve(body.Length);

        // The parameter would otherwise keep the frame alive while the request waits.
        body = body.ToArray();
        var request = RequestBody.Decode<TRequest>(body, context);
        context.ReleaseBody();
        if (context.Authorizer is not null && Authorize(context, request) is { } refusal)
        {
            return refusal;
        }

        if (context.Change is not { Observer: var changes })
        {
            return await AnswerAsync(context, request).ConfigureAwait(false);
        }

        TResponse response = await AnswerAsync(context, request).ConfigureAwait(false);
        changes.OnAnswered(context, request, response);
        return response;
    }

    /// <inheritdoc cref="ApiHandler{TRequest, TResponse}.Authorize"/>
    private protected abstract TResponse? Authorize(RequestContext context, TRequest request);

    protected abstract Task<TResponse> AnswerAsync(RequestContext context, TRequest request);

    protected static ClientOrigin OriginOf(RequestContext context) =>
        new(context.ApiVersion, context.ClientId ?? "", context.Connection.RemoteHost) { RoundTripMs = context.Connection.RoundTripMs };

    /// <summary>The origin of a request that may make its group resolve its regular expressions to topics.</summary>
    protected static ClientOrigin SubscriberOf(RequestContext context) =>
        !context.HasAcls ? OriginOf(context) : OriginOf(context) with { MayDescribe = topic => context.Has(Right.DescribeTopic, topic) };
}
