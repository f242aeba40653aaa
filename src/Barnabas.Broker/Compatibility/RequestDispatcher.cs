using Barnabas.Protocol.Wire;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Requests;

public sealed partial class RequestDispatcher
{
    /// <summary>Creates a dispatcher without quotas and metrics.</summary>
    public RequestDispatcher(HandlerTable handlers, ILogger<RequestDispatcher> logger)
        : this(handlers, RequestContext.SharedThreads, quotas: null, new NoMetrics(), TimeProvider.System, logger)
    {
    }

    private sealed class NoMetrics : IRequestObserver
    {
        public long? Begin() => null;

        public void OnAnswered(RequestContext context, IResponse? response, long began)
        {
        }
    }
}
