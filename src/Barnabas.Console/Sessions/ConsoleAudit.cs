using System.Net;
using Barnabas.Broker.Auditing;
using Barnabas.Broker.Requests;
using Barnabas.Network.Security;

namespace Barnabas.WebConsole.Sessions;

/// <summary>Notes what a user does with the browser's address, because the brokers see only this node's. Immutable.</summary>
internal sealed class ConsoleAudit(AccessAudit audit, IPAddress browser, string? user)
{
    public KafkaPrincipal Principal { get; } = user is null ? KafkaPrincipal.Anonymous : KafkaPrincipal.User(user);

    public void Note(Right right, string topic, bool isAllowed)
    {
        var client = new ClientConnection(AccessAudit.Console, new IPEndPoint(browser, 0)) { Principal = Principal };
        audit.Note(client, right, topic, isAllowed, request: null, clientId: null);
    }
}
