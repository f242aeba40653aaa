using Barnabas.Broker.Controllers;
using Barnabas.Broker.Requests;
using Barnabas.Broker.Tests.Requests;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Wire;

namespace Barnabas.Broker.Tests.Cluster;

/// <summary>The way to the handlers of another node, without a network: requests and responses go through their bytes. All happens before a call returns.</summary>
internal sealed class HandlerChannel(params IApiHandler[] handlers) : IControllerChannel
{
    private readonly HandlerTable _handlers = new(handlers);

    public async Task<TResponse> AskAsync<TResponse>(ApiKey key, Func<short, IRequest<TResponse>> request, CancellationToken cancellation = default)
        where TResponse : class, IResponse, IMessageType<TResponse>, new()
    {
        var handler = _handlers.Find(key)!;
        using var body = new MessageWriter();
        request(handler.HighestVersion).Encode(body, handler.HighestVersion);
        var context = new RequestContext(key, handler.HighestVersion, 1, "broker", new("CONTROLLER", null), origin: null, HandlerCalls.Threads);
        var response = await handler.HandleAsync(context, body.WrittenMemory.ToArray());
        using var answer = new MessageWriter();
        response!.Encode(answer, handler.HighestVersion);
        return TResponse.Decode(answer.WrittenMemory.ToArray(), handler.HighestVersion);
    }
}
