using Barnabas.Protocol.Wire;

namespace Barnabas.Broker.Requests;

/// <summary>Measures the requests of a listener. Thread-safe.</summary>
internal interface IRequestObserver
{
    /// <summary>Returns the timestamp for <see cref="OnAnswered"/>, or null if there is no listener for the metrics.</summary>
    long? Begin();

    void OnAnswered(RequestContext context, IResponse? response, long? began);
}
