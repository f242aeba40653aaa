using Barnabas.Broker.Listeners;
using Barnabas.Broker.LogDirs;
using Barnabas.Broker.Metadata;
using Barnabas.Broker.Parts;
using Barnabas.Broker.Replication;
using Barnabas.Broker.Requests;
using Barnabas.Network.Serving;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Membership;

/// <summary>Joins the cluster, and hands this broker's partitions over before it stops. Parts after it in the list can rely on each log having its topic's settings.</summary>
internal sealed class MembershipPart(
    NodeContext node, MetadataPart metadata, FollowingPart following, StoragePart storage, ReplicationPart replication, ListenersPart clients)
    : BackgroundPart(node.NewTasks(node.Logging.CreateLogger<IsolationWatch>()))
{
    public override IEnumerable<IApiHandler> HandlersFor(HandlerSite site) => site.IsOfController
        ? [new BrokerRegistrationHandler(node.Identity, site.Controller), new BrokerHeartbeatHandler(site.Controller), new ControllerRegistrationHandler(site.Controller)]
        : [];

    public override async Task StartAsync(CancellationToken cancellation)
    {
        SocketServer? server = clients.Server;
        var broker = server is null ? null : Registration.Of(node.Configuration, node.Identity, storage.Logs, server.Endpoints, metadata.Own.Incarnation);
        void Listen()
        {
            node.Current.RequireProtection();
            server?.Start();
        }

        await Task.WhenAny(metadata.Source.JoinAsync(broker, Listen, cancellation), node.Failed).Unwrap().ConfigureAwait(false);

        // In ZooKeeper mode, the dynamic values may arrive only after the broker listens.
        node.Current.RequireProtection();
        if (server is not null && metadata.Source.Heartbeats is not null)
        {
            var isolation = new IsolationWatch(
                () => metadata.Source.Heartbeats.GetValueOrDefault() + replication.Followers.Fetches,
                () => metadata.Image().Topics.ById.Values.Any(topic => topic.Partitions.Any(partition => partition.Leader == node.Id && partition.Isr.Length > 1)),
                () => server.Disconnect(static _ => true, CloseCause.SentAway, "this broker is cut off from its cluster"),
                node.Configuration.BrokerSessionTimeoutMs,
                node.Logging.CreateLogger<IsolationWatch>());
            isolation.Start(Tasks);
        }

        if (server is not null)
        {
            metadata.Source.Stall.FenceChanged += isFenced =>
            {
                replication.Partitions.AreRolesOutdated = isFenced;
                if (isFenced)
                {
                    server.Disconnect(static _ => true, CloseCause.SentAway, "this broker is fenced because a disk hangs");
                }
            };
        }
    }

    /// <summary>
    /// Followers need this broker until others lead its partitions, and clients learn from its responses that it no longer leads. If no other broker could take over, it
    /// finishes its requests first and leaves afterwards.
    /// </summary>
    public override Task StopAsync()
    {
        if (!metadata.Image().Cluster.Brokers.Values.Any(broker => broker.Id != node.Id && !broker.Fenced))
        {
            return Task.CompletedTask;
        }

        var handover = new CleanHandover(replication.Partitions, replication.Hold, Tasks, node.Logging.CreateLogger<CleanHandover>())
        {
            HurryFollowers = replication.Followers.HurryAll,
            Heartbeats = () => metadata.Source.Heartbeats,
        };
        return handover.RunAsync(following.LeaveAsync);
    }
}
