using Barnabas.Broker;
using Barnabas.Broker.Metadata;
using Barnabas.Metadata;
using Barnabas.Metadata.Images;
using Barnabas.Simulation.Nodes.Transactions;
using Barnabas.Simulation.Nodes.ZooKeeperMode;

namespace Barnabas.Simulation.Nodes;

/// <summary>Watches one process of a node: passes its metadata on to the ledger, and checks its replicas of the topics that get records.</summary>
internal sealed class Witness(Process process, Ledger ledger, Settings settings) : IMetadataPublisher
{
    private static readonly string[] Topics = [RecordWriter.Topic, Routes.Topic, TopicName.ConsumerOffsets, TopicName.TransactionState];

    private ReplicaCheck[] _checks = [];
    private bool _mayHaveNewReplicas = true;

    public CarelessWaits? Waits { get; } = settings.Mistake == NodeMistake.AssumesReplicaStays ? new(process) : null;

    public void OnMetadataChange(MetadataChange change)
    {
        _mayHaveNewReplicas = true;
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
            _checks = [.. Topics.SelectMany(topic => broker.Partitions.FindTopic(topic, Guid.Empty)?.Hosted ?? [])
                .Select(partition => Array.Find(_checks, check => check.Partition == partition) ?? new(partition, process))];
        }

        foreach (ReplicaCheck check in _checks)
        {
            check.Run();
        }
    }
}
