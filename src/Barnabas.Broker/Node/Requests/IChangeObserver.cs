using Barnabas.Protocol.Wire;

namespace Barnabas.Broker.Requests;

/// <summary>Sees the requests that can change the cluster, before their responses are sent. Thread-safe.</summary>
internal interface IChangeObserver
{
    /// <summary>The handler may have removed refused parts from the request, and filled in the names of topics.</summary>
    void OnAnswered(RequestContext context, IRequest request, IResponse response);

    /// <summary>Called first, because the new levels may silence the line that would name their author.</summary>
    void OnChangingLogLevels(RequestContext context);
}
