using Barnabas.Broker.Configuration.Definitions;
using Barnabas.Network.Serving;

namespace Barnabas.Broker.Configuration;

/// <summary>Refuses a controller listener that only a default leaves plaintext, on a node with secured listeners. Pure.</summary>
internal static class OpenControllerPorts
{
    /// <summary>Returns why the node must not start, or null.</summary>
    public static string? WhyRefused(BrokerConfiguration node)
    {
        string[] open = [.. from listener in node.Listeners where listener.SecurityProtocol == SecurityProtocol.Plaintext select listener.Name];
        if (node.IsSet(ListenersConfigs.ListenerSecurityProtocolMap) || open.Length == node.Listeners.Count)
        {
            return null;
        }

        return open.Intersect(node.ControllerListenerNames).FirstOrDefault() is { } name
            ? $"The controller listener {name} would take anybody's requests without TLS or a login, unlike other listeners of this node. "
                + $"Name every listener in listener.security.protocol.map, with an entry such as {name}:SASL_SSL; see docs/operate/growing.md. "
                + $"If only the nodes can reach the port, {name}:PLAINTEXT leaves it open."
            : null;
    }
}
