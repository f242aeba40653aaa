using Barnabas.Broker.Requests;
using Barnabas.Broker.Tests.Cluster;
using Barnabas.Protocol.Wire;
using Barnabas.Storage.Disk;

namespace Barnabas.Broker.Tests.Requests;

/// <summary>Asks a handler as a client would: request and response go through their bytes, so both must have a form in the version.</summary>
internal static class HandlerCalls
{
    /// <summary>For the slow work of handlers that run without a broker.</summary>
    public static DiskThreads Threads { get; } = new(Threading.Threads.System, "disk", static () => 8);

    public static async Task<TResponse> AskAsync<TRequest, TResponse>(
        this ApiHandler<TRequest, TResponse> handler,
        short version,
        TRequest request,
        string listener = InMemoryController.Listener,
        ClientConnection? connection = null)
        where TRequest : class, IRequest, IMessageType<TRequest>, new()
        where TResponse : class, IResponse, IMessageType<TResponse>, new()
    {
        Assert.InRange(version, handler.LowestVersion, handler.HighestVersion);
        using var body = new MessageWriter();
        request.Encode(body, version);
        var context = new RequestContext(handler.Key, version, 1, "test", connection ?? new ClientConnection(listener, null), origin: null, Threads);
        var response = await handler.HandleAsync(context, body.WrittenMemory.ToArray());
        Assert.NotNull(response);
        using var answer = new MessageWriter();
        response.Encode(answer, version);
        var reader = new MessageReader(answer.WrittenMemory.ToArray());
        var read = new TResponse();
        read.Decode(ref reader, version);
        reader.RequireEnd();
        return read;
    }

    /// <summary>The versions of a handler, for tests of each.</summary>
    public static IEnumerable<short> Versions(this IApiHandler handler)
    {
        for (short version = handler.LowestVersion; version <= handler.HighestVersion; version++)
        {
            yield return version;
        }
    }
}
