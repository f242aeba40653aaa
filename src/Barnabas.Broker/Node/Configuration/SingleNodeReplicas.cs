using Barnabas.Broker.Configuration.Definitions;

namespace Barnabas.Broker.Configuration;

/// <summary>The defaults that let a single broker create the internal topics, which have three replicas by Kafka's defaults.</summary>
internal static class SingleNodeReplicas
{
    /// <summary>
    /// The keys that default to 1 on a single node that has no configuration file. With a file, only the replication
    /// factor of transactions does.
    /// </summary>
    public static IReadOnlyList<string> Keys { get; } =
    [
        GroupCoordinatorConfigs.OffsetsTopicReplicationFactor.Name,
        TransactionsConfigs.TransactionStateLogReplicationFactor.Name,
        TransactionsConfigs.TransactionStateLogMinIsr.Name,
        SharingConfigs.ShareCoordinatorStateTopicReplicationFactor.Name,
        SharingConfigs.ShareCoordinatorStateTopicMinIsr.Name,
    ];
}
