namespace Barnabas.Broker.Configuration;

/// <summary>The defaults that let a single broker create the internal topics, which have three replicas by Kafka's defaults.</summary>
internal static class SingleNodeReplicas
{
    public const string TransactionKey = "transaction.state.log.replication.factor";

    /// <summary>The keys that default to 1 on a single node that has no configuration file. With a file, only <see cref="TransactionKey"/> does.</summary>
    public static IReadOnlyList<string> Keys { get; } =
    [
        "offsets.topic.replication.factor",
        TransactionKey,
        "transaction.state.log.min.isr",
        "share.coordinator.state.topic.replication.factor",
        "share.coordinator.state.topic.min.isr",
    ];
}
