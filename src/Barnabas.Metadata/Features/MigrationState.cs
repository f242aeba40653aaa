namespace Barnabas.Metadata.Features;

/// <summary>The state of a cluster's migration from ZooKeeper to KRaft (KIP-866), with the numbers of Kafka's records and metrics.</summary>
internal enum MigrationState : sbyte
{
    /// <summary>The cluster has always run on KRaft.</summary>
    None = 0,

    /// <summary>The quorum is the controller, and keeps ZooKeeper up to date so that the cluster can roll back.</summary>
    DualWrite = 1,

    /// <summary>The quorum waits for the brokers. ZooKeeper still has the metadata.</summary>
    Waiting = 2,

    /// <summary>The cluster has left ZooKeeper permanently.</summary>
    Final = 3,

    /// <summary>The metadata was read from ZooKeeper. Never written to a metadata log.</summary>
    ZooKeeper = 4,
}
