namespace Barnabas.Interop.Tests.Clusters;

/// <summary>Makes processes the nodes of one cluster.</summary>
internal static class ClusterNodes
{
    /// <summary>Gives a process its id, and the addresses of the controllers, whose ids are their places from 1 on.</summary>
    public static void Join(this BrokerProcess node, int id, IEnumerable<BrokerProcess> controllers)
    {
        node.Set("node.id", $"{id}");
        node.Set("controller.quorum.voters", string.Join(',', controllers.Select(static (controller, index) => $"{index + 1}@{HostOf(controller, index + 1)}:{controller.ControllerPort}")));
    }

    private static string HostOf(BrokerProcess node, int id) => node.Network is null ? "127.0.0.1" : ClusterNetwork.Address(id);
}
