using Barnabas.Broker.Auditing;
using Barnabas.Network.Security;
using Barnabas.Network.Serving;

namespace Barnabas.Broker.Authentication;

/// <summary>
/// Sits in front of the dispatcher, and passes the requests of SASL listeners through their connection's <see cref="SaslSession"/>. Thread-safe.
/// </summary>
internal sealed class SaslGate(IReadOnlyDictionary<string, SaslListener> listeners, IRequestProcessor dispatcher, AccessAudit? audit) : IRequestProcessor
{
    public void Process(InboundRequest request)
    {
        ConnectionContext connection = request.Connection;
        if (audit is not null && IsFirstWithCertificate(connection))
        {
            audit.NoteLogin(connection.Listener.Name, connection.RemoteEndPoint, connection.Principal, "TLS");
        }

        if (connection.Listener.SecurityProtocol is SecurityProtocol.Plaintext or SecurityProtocol.Ssl
            || ((SaslSession)(connection.Login ??= new SaslSession(listeners[connection.Listener.Name], connection, audit))).Admits(request))
        {
            dispatcher.Process(request);
        }
    }

    /// <summary>The dispatcher gives a connection its state with the first request.</summary>
    private static bool IsFirstWithCertificate(ConnectionContext connection) =>
        connection is { State: null, Listener.SecurityProtocol: SecurityProtocol.Ssl } && connection.Principal != KafkaPrincipal.Anonymous;
}
