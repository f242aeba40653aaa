using Barnabas.Broker;
using Barnabas.Broker.Publishing;
using Barnabas.Metadata.Images;
using Barnabas.Simulation.Nodes.Disks;
using Barnabas.Simulation.Nodes.Records;
using Barnabas.Simulation.Nodes.ZooKeeperMode;

namespace Barnabas.Simulation.Nodes;

/// <summary>Watches one process of a node: passes its metadata on to the ledger, and checks its replicas of the topics that get records.</summary>
internal sealed class Witness(Process process, Ledger ledger, Settings settings, WallClock clock, ProcessDisk disk) : IMetadataPublisher
{
    private ReplicaCheck[] _checks = [];
    private bool _mayHaveNewReplicas = true;

    public CarelessWaits? Waits { get; } = settings.Mistake == NodeMistake.AssumesReplicaStays ? new(process) : null;

    public void OnMetadataChange(MetadataChange change)
    {
        _mayHaveNewReplicas = true;
        ledger.NoteMoves(change);
        ledger.Observer?.Invoke(process.Name, change);
        if (settings.Home == MetadataHome.KRaft)
        {
            ledger.OnImage(process.Name, change.Image);
        }
        else
        {
            ledger.OnChange(process.Name, change);
        }

        Waits?.OnImage(change.Image);
    }

    public void CheckReplicas(KafkaBroker broker)
    {
        if (_mayHaveNewReplicas)
        {
            _mayHaveNewReplicas = false;
            _checks =
            [
                .. from topic in ledger.Topics
                   from partition in broker.Partitions.FindTopic(topic.Name, Guid.Empty)?.Hosted ?? []
                   select Array.Find(_checks, check => check.Partition == partition)
                       ?? new(partition, topic, ledger.HistoryOf(topic, partition.Id.Partition, partition.TopicId), process, clock, new CheckpointCheck(disk)),
            ];
        }

        foreach (ReplicaCheck check in _checks)
        {
            check.Run();
        }
    }
}
