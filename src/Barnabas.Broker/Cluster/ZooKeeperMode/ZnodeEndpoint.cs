using Barnabas.Broker.Configuration.Definitions;
using Barnabas.Broker.Hosting;
using Barnabas.Broker.Lifecycle;
using Barnabas.Broker.Parts;
using Barnabas.Broker.Publishing;
using Barnabas.Memory;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Znodes;
using Barnabas.Metadata.Znodes.Formats;
using Barnabas.Network.Serving;
using Barnabas.ZooKeeper.Serving;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.ZooKeeperMode;

/// <summary>
/// Offers the metadata as read-only znodes (<c>barnabas.zookeeper.listener</c>), for tools that still look there. Its clients do not log in, so it exposes
/// brokers, topics and their settings, and nothing about users. Runs on the metadata loop.
/// </summary>
internal sealed class ZnodeEndpoint(BrokerOptions options, ListenerEndpoint address, BrokerIdentity identity, MemoryBudget memory)
    : NodePart, IMetadataPublisher
{
    private readonly ReadOnlyEndpoint _endpoint = new(
        new() { Host = address.Host, Port = address.Port, Memory = memory, Sockets = new() { Bind = options.Bind, Threads = options.Threads } },
        options.Time,
        options.Logging.CreateLogger<ZnodeEndpoint>(),
        ZooKeeperConfigs.ZooKeeperListener.Name);

    private MetadataImage _shown = MetadataImage.Empty;

    public override IEnumerable<IMetadataPublisher> Subscribers => [this];

    public override Task StartAsync(CancellationToken cancellation)
    {
        _endpoint.Start();
        return Task.CompletedTask;
    }

    public void OnMetadataChange(MetadataChange change)
    {
        MetadataImage image = change.Image;
        ZnodeChange[] changes = [.. ClusterChanges(image), .. new ZnodeWriter(identity.NodeId, image.Provenance.LastEpoch).Topics(_shown, image)];
        _shown = image;

        // A client remembers the last zxid, and the offset means the same on every node.
        _endpoint.Publish(
            image.Provenance.LastOffset + 1,
            changes.Where(static znode => znode.Data is not null).Select(static znode => new PublishedZnode(znode.Path, znode.Data, znode.Version > 0 ? znode.Version : null)),
            changes.Where(static znode => znode.Data is null).Select(static znode => znode.Path));
    }

    public override ValueTask DisposeAsync() => _endpoint.DisposeAsync();

    /// <summary>Tools look the controller up among the brokers, and any broker forwards their requests.</summary>
    private static int ControllerOf(MetadataImage image) => image.Cluster.ControllingBroker ?? image.Cluster.Brokers.Values.FirstOrDefault(static broker => !broker.Fenced)?.Id ?? -1;

    private IEnumerable<ZnodeChange> ClusterChanges(MetadataImage image)
    {
        long nowMs = image.Provenance.LastTimestamp;
        if (_shown.IsEmpty)
        {
            yield return new(KafkaPaths.ClusterId, ClusterZnodes.WriteId(identity.ClusterId));
            foreach (string path in KafkaPaths.Permanent)
            {
                yield return new(path, []);
            }
        }

        foreach (int id in ImageDifference.TouchedKeys(_shown.Cluster.Brokers, image.Cluster.Brokers))
        {
            yield return new(KafkaPaths.Broker(id), image.Cluster.Broker(id) is { Fenced: false } broker ? BrokerZnode.Write(broker.Endpoints, broker.Rack, nowMs) : null);
        }

        if (ControllerOf(image) is var controller && controller != ControllerOf(_shown))
        {
            yield return new(KafkaPaths.Controller, controller < 0 ? null : new ControllerClaim(controller).Write(nowMs));
        }

        if (image.Provenance.LastEpoch != _shown.Provenance.LastEpoch)
        {
            yield return new(KafkaPaths.ControllerEpoch, ClusterZnodes.WriteEpoch(image.Provenance.LastEpoch)) { Version = image.Provenance.LastEpoch };
        }
    }
}
