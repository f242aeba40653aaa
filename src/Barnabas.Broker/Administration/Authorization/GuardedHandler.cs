using Barnabas.Broker.Requests;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Wire;

namespace Barnabas.Broker.Authorization;

/// <summary>Authorizes requests before they reach a handler. A node without ACLs and audit has no such wrappers. Thread-safe.</summary>
internal sealed class GuardedHandler(IApiHandler inner, IAuthorizer authorizer) : IApiHandler
{
    public ApiKey Key => inner.Key;

    public short LowestVersion => inner.LowestVersion;

    public short HighestVersion => inner.HighestVersion;

    public ValueTask<IResponse?> HandleAsync(RequestContext context, ReadOnlyMemory<byte> body)
    {
        context.Authorizer = authorizer;
        return inner.HandleAsync(context, body);
    }
}
