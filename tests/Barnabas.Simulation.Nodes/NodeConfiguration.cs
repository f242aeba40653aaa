using Barnabas.Broker.Configuration;
using Barnabas.Simulation.Nodes.ZooKeeperMode;

namespace Barnabas.Simulation.Nodes;

/// <summary>The configuration of a node. The first <see cref="Settings.Brokers"/> nodes are the brokers, and a further one is only a controller.</summary>
internal sealed class NodeConfiguration(Settings settings, int id)
{
    private const int ControllerPort = 9093;

    public bool IsBroker => id != ControllerOnly;

    public bool IsController => Voters.Contains(id);

    private int ControllerOnly => settings.Brokers + 1;

    private int[] Voters => settings.Home != MetadataHome.KRaft ? [ControllerOnly] : [1, 2, settings.HasPlainBroker ? ControllerOnly : 3];

    /// <param name="isMigrated">Whether a broker of a cluster that began on ZooKeeper starts in KRaft mode.</param>
    public BrokerConfiguration Create(bool isMigrated)
    {
        string client = $"PLAINTEXT://{Node.NameOf(id)}:{Node.ClientPort}";
        string controller = $"CONTROLLER://{Node.NameOf(id)}:{ControllerPort}";
        Dictionary<string, string> properties = new(settings.Properties)
        {
            ["node.id"] = $"{id}",
            ["process.roles"] = !IsBroker ? "controller" : IsController ? "broker,controller" : "broker",
            ["listeners"] = !IsBroker ? controller : IsController ? $"{client},{controller}" : client,
            ["controller.listener.names"] = "CONTROLLER",
            ["controller.quorum.voters"] = string.Join(',', Voters.Select(static voter => $"{voter}@{Node.NameOf(voter)}:{ControllerPort}")),
            ["log.dirs"] = string.Join(',', settings.LogDirectories),
            ["metadata.log.dir"] = settings.MetadataDirectory,
            ["metadata.log.max.record.bytes.between.snapshots"] = $"{settings.BytesBetweenSnapshots}",

            // The default intervals are longer than a run.
            ["log.initial.task.delay.ms"] = "1000",
            ["log.segment.delete.delay.ms"] = "3000",
            ["log.flush.offset.checkpoint.interval.ms"] = "5000",
            ["log.retention.check.interval.ms"] = "1000",
            ["log.cleaner.enable"] = $"{settings.Has(Features.Compaction)}",
            ["log.cleaner.backoff.ms"] = "2000",
            ["log.cleaner.min.cleanable.ratio"] = "0.2",
        };
        if (settings.HasRacks)
        {
            properties["broker.rack"] = $"rack{Settings.RackOf(id)}";
        }

        if (settings.Has(Features.Compaction))
        {
            properties["log.roll.ms"] = "2000";
        }

        if (settings.Has(Features.ShortMetadataLog))
        {
            properties["metadata.log.max.record.bytes.between.snapshots"] = "2000";
            properties["metadata.log.segment.ms"] = "1000";
            properties["metadata.max.retention.bytes"] = "1";
        }

        if (settings.Has(Features.ClockJumps))
        {
            // A broker whose clock is behind would rightly refuse records from the future.
            properties["log.message.timestamp.after.max.ms"] = $"{long.MaxValue}";

            // One whose clock is ahead would rightly keep its records until that time, even on a full disk.
            properties["barnabas.log.keep.late.records"] = "false";
        }

        if (!settings.FlushesEveryRecord)
        {
            properties["barnabas.flush.before.ack"] = "false";
        }

        if (settings.Home != MetadataHome.KRaft)
        {
            properties["zookeeper.connect"] = $"{ZooKeeperNode.Name}:{ZooKeeperNode.Port}/kafka";
            properties["zookeeper.session.timeout.ms"] = "2000";
            properties["zookeeper.metadata.migration.enable"] = $"{settings.Home == MetadataHome.Migration}";
            if (IsBroker && !isMigrated)
            {
                properties.Remove("process.roles");
            }
        }

        return BrokerConfiguration.Parse(properties);
    }
}
