using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Wire;

namespace Barnabas.Broker.Requests;

/// <summary>Wraps an application's handler, which may keep a response or its parts. Its responses are never reused. Thread-safe.</summary>
internal sealed class KeptResponses(IApiHandler inner) : IApiHandler
{
    public ApiKey Key => inner.Key;

    public short LowestVersion => inner.LowestVersion;

    public short HighestVersion => inner.HighestVersion;

    public async ValueTask<IResponse?> HandleAsync(RequestContext context, ReadOnlyMemory<byte> body)
    {
        ValueTask<IResponse?> answer = inner.HandleAsync(context, body);

        // The parameter would otherwise keep the frame alive while the request waits.
        body = default;
        IResponse? response = await answer.ConfigureAwait(false);
        context.KeepResponse();
        return response;
    }
}
