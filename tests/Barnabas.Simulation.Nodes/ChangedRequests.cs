using Barnabas.Broker.Requests;
using Barnabas.Protocol.Wire;

namespace Barnabas.Simulation.Nodes;

/// <summary>Lets a sabotaged handler change a request before the real handler gets it.</summary>
internal static class ChangedRequests
{
    public static ValueTask<IResponse?> HandleChangedAsync<TRequest>(
        this IApiHandler real, RequestContext context, ReadOnlyMemory<byte> body, Action<TRequest> change)
        where TRequest : class, IRequest, IMessageType<TRequest>, new()
    {
        var request = TRequest.Decode(body, context.ApiVersion);
        change(request);
        using var writer = new MessageWriter();
        request.Encode(writer, context.ApiVersion);
        return real.HandleAsync(context, writer.WrittenMemory.ToArray());
    }
}
