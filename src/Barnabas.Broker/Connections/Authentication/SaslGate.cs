using Barnabas.Network.Serving;

namespace Barnabas.Broker.Authentication;

/// <summary>
/// Sits in front of the dispatcher, and passes the requests of SASL listeners through their connection's <see cref="SaslSession"/>. Thread-safe.
/// </summary>
internal sealed class SaslGate(IReadOnlyDictionary<string, SaslListener> listeners, IRequestProcessor dispatcher) : IRequestProcessor
{
    public void Process(InboundRequest request)
    {
        ConnectionContext connection = request.Connection;
        if (connection.Listener.SecurityProtocol is SecurityProtocol.Plaintext or SecurityProtocol.Ssl
            || ((SaslSession)(connection.Login ??= new SaslSession(listeners[connection.Listener.Name], connection))).Admits(request))
        {
            dispatcher.Process(request);
        }
    }
}
