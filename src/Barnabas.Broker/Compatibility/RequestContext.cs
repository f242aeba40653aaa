using Barnabas.Network.Serving;
using Barnabas.Protocol.Apis;
using Barnabas.Storage.Disk;

namespace Barnabas.Broker.Requests;

public sealed partial class RequestContext
{
    /// <summary>Creates the context of a request outside a broker. Its slow work runs on threads that the process shares.</summary>
    public RequestContext(
        ApiKey apiKey, short apiVersion, int correlationId, string? clientId, ClientConnection connection, InboundRequest? origin = null)
        : this(apiKey, apiVersion, correlationId, clientId, connection, origin, SharedThreads)
    {
    }

    internal static DiskThreads SharedThreads { get; } = new(Threading.Threads.System, "disk", static () => 8);

    /// <summary>Runs slow work off the receiving thread. The next request of this connection waits until it is done.</summary>
    public Task<T> RunAside<T>(Func<T> work) => Offload(work);
}
