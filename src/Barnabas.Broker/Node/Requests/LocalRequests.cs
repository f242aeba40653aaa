using Barnabas.Protocol.Wire;
using Barnabas.Storage.Disk;

namespace Barnabas.Broker.Requests;

/// <summary>Passes requests from this process straight to their handlers, as an anonymous client. Quotas and metrics do not count them. Thread-safe.</summary>
internal sealed class LocalRequests(HandlerTable handlers, DiskThreads threads)
{
    /// <summary>For requests that always have a response. The caller may continue on one of the broker's threads.</summary>
    public async Task<IResponse> AskAsync(string listenerName, IRequest request, short highestVersion)
    {
        var handler = handlers.Find(request.ApiKey)!;
        short version = Math.Min(highestVersion, handler.HighestVersion);
        using var body = new MessageWriter();
        request.Encode(body, version);
        var client = new ClientConnection(listenerName, remote: null);
        var context = new RequestContext(request.ApiKey, version, correlationId: 0, clientId: null, client, origin: null, threads);
        return (await handler.HandleAsync(context, body.WrittenMemory).ConfigureAwait(false))!;
    }
}
