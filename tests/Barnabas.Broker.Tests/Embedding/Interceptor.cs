using Barnabas.Broker.Lifecycle;
using Barnabas.Broker.Requests;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Wire;

namespace Barnabas.Broker.Tests.Embedding;

/// <summary>Lets a test take over one API of a node.</summary>
internal sealed class Interceptor(IApiHandler real, Interceptor.Handle handle, short? highestVersion = null) : IApiHandler
{
    public delegate ValueTask<IResponse?> Handle(IApiHandler real, RequestContext context, ReadOnlyMemory<byte> body);

    public ApiKey Key => real.Key;

    public short LowestVersion => real.LowestVersion;

    public short HighestVersion => highestVersion ?? real.HighestVersion;

    public static Func<BrokerOptions, BrokerOptions> Of(ApiKey key, Handle handle, short? highestVersion = null) =>
        options => options with { Decorate = handler => handler.Key == key ? new Interceptor(handler, handle, highestVersion) : handler };

    public ValueTask<IResponse?> HandleAsync(RequestContext context, ReadOnlyMemory<byte> body) => handle(real, context, body);
}
