using Barnabas.Broker.Configuration.Definitions;
using Barnabas.Metadata.Images;
using Barnabas.Network.Serving;

namespace Barnabas.Broker.Configuration;

/// <summary>
/// Controller listeners that only a default leaves plaintext, on a node with secured listeners. Apache Kafka refuses them, but
/// earlier releases have run with them. Pure.
/// </summary>
internal static class OpenControllerPorts
{
    private const short Plaintext = (short)SecurityProtocol.Plaintext;

    /// <returns>The names of the listeners.</returns>
    public static string[] Of(BrokerConfiguration node)
    {
        bool hasMap = node.Synonyms(ListenersConfigs.ListenerSecurityProtocolMap.Name).Any(static value => value.Source != ConfigSource.Default);
        string[] open = PlaintextOf(node);
        return hasMap || open.Length == node.Listeners.Count ? [] : [.. open.Intersect(node.ControllerListenerNames)];
    }

    /// <summary>
    /// Why the node must not become the active controller, or null. It must not if such a port is its only open one, and the
    /// controllers' registrations show that the cluster has not run with it before. A port on loopback is never refused.
    /// </summary>
    public static string? WhyRefused(BrokerConfiguration node, MetadataImage image)
    {
        string[] open = Of(node);
        if (open.Length < PlaintextOf(node).Length || (!image.IsEmpty && !image.Features.MetadataVersion.SupportsControllerRegistration))
        {
            return null;
        }

        var known = from controller in image.Cluster.Controllers.Values
                    from endpoint in controller.Endpoints
                    where endpoint.SecurityProtocol == Plaintext
                    select endpoint.Name;
        var local = from listener in node.Listeners where HostNames.IsLoopback(listener.Host) select listener.Name;
        return open.Except(known).Except(local).FirstOrDefault() is { } name
            ? $"The controller listener {name} would take anybody's requests without TLS or a login, unlike the other listeners of this "
                + $"node. Set listener.security.protocol.map, with an entry such as {name}:SASL_SSL; see docs/operate/growing.md. "
                + $"If only the nodes can reach the port, {name}:PLAINTEXT leaves it open."
            : null;
    }

    private static string[] PlaintextOf(BrokerConfiguration node) =>
        [.. from listener in node.Listeners where listener.SecurityProtocol == SecurityProtocol.Plaintext select listener.Name];
}
