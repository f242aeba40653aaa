using Barnabas.Broker.History;
using Barnabas.Broker.Metrics;
using Barnabas.Metadata.Images;

namespace Barnabas.Broker.Metadata;

/// <summary>The cluster and its quorum as this node sees them. Every node has the metadata, so brokers report the controller's metrics too. Thread-safe.</summary>
internal sealed class ClusterMetrics(int nodeId, INodeMetadata metadata)
{
    private const string Controller = "kafka.controller.kafkacontroller.";
    private const string Raft = "kafka.server.raftmetrics.";

    private long _uncleanElections;

    private IEnumerable<PartitionRegistration> Partitions => metadata.Image.Topics.ById.Values.SelectMany(static topic => topic.Partitions);

    public void Declare(Instruments instruments)
    {
        instruments.Gauge(Controller + "activecontrollercount", "1 on the active controller, otherwise 0.", () => metadata.Quorum.Leader.IsLeader(nodeId) ? 1 : 0);
        instruments.Gauge(Controller + "activebrokercount", "Brokers in service.", () => metadata.Image.Cluster.Brokers.Values.Count(static broker => !broker.Fenced));
        instruments.Gauge(Controller + "fencedbrokercount", "Registered brokers that are out of service.", () => metadata.Image.Cluster.Brokers.Values.Count(static broker => broker.Fenced));
        instruments.Gauge(Controller + "globaltopiccount", "Topics in the cluster.", () => metadata.Image.Topics.ById.Count);
        instruments.Gauge(Controller + "globalpartitioncount", "Partitions in the cluster.", () => Partitions.Count());
        instruments.Gauge(Controller + "offlinepartitionscount", "Partitions without a leader.", () => Partitions.Count(static partition => partition.Leader == PartitionRegistration.NoLeader));
        instruments.Gauge(
            Controller + "preferredreplicaimbalancecount", "Partitions not led by their first replica.", () => Partitions.Count(static partition => partition.Leader != partition.Replicas[0]));
        instruments.Gauge(Controller + "lastappliedrecordoffset", "Last offset of the metadata log that this node has applied.", () => metadata.Image.Provenance.LastOffset);
        instruments.Gauge(
            Controller + "zkmigrationstate", "0 on KRaft from the start, 4 on ZooKeeper, 2 waiting for brokers, 1 writing to both, 3 migrated.", () => metadata.Image.Features.ZkMigrationState);
        instruments.Gauge(Controller + "zkwritebehindlag", "Metadata records that ZooKeeper lacks during a migration.", () => metadata.MigrationLag);
        instruments.Total("kafka.controller.controllerstats.uncleanleaderelections", "Elections of a replica that was not in sync.", () => Interlocked.Read(ref _uncleanElections));
        instruments.Gauge(Raft + "current_leader", "Node id of the quorum's leader; -1 if unknown.", () => metadata.Quorum.Leader.LeaderId);
        instruments.Gauge(Raft + "current_epoch", "Epoch of the quorum, which rises with each election.", () => metadata.Quorum.Leader.Epoch);
        instruments.Gauge(Raft + "high_watermark", "Committed end of the metadata log.", () => metadata.Quorum.HighWatermark);
    }

    public void OnChange(MetadataChange change) =>
        Interlocked.Add(ref _uncleanElections, TopicEvents.ChangedPartitions(change).Count(static changed => TopicEvents.IsUncleanElection(changed.Old, changed.Now)));
}
