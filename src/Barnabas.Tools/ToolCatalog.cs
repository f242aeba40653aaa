using Barnabas.Tools.Acls;
using Barnabas.Tools.Balancing;
using Barnabas.Tools.Clusters;
using Barnabas.Tools.Configs;
using Barnabas.Tools.Consuming;
using Barnabas.Tools.Declaring;
using Barnabas.Tools.Dumping;
using Barnabas.Tools.Explaining;
using Barnabas.Tools.Features;
using Barnabas.Tools.Groups;
using Barnabas.Tools.Groups.Shares;
using Barnabas.Tools.Jobs;
using Barnabas.Tools.LogDirs;
using Barnabas.Tools.Measuring;
using Barnabas.Tools.MetadataShell;
using Barnabas.Tools.Offsets;
using Barnabas.Tools.Policies;
using Barnabas.Tools.Producing;
using Barnabas.Tools.Profiles;
using Barnabas.Tools.Quorum;
using Barnabas.Tools.Redriving;
using Barnabas.Tools.Replicas;
using Barnabas.Tools.Running;
using Barnabas.Tools.Schemas;
using Barnabas.Tools.Streams;
using Barnabas.Tools.Telemetry;
using Barnabas.Tools.Tokens;
using Barnabas.Tools.Topics;
using Barnabas.Tools.Transactions;
using Barnabas.Tools.Verifying;
using Barnabas.Tools.Watching;

namespace Barnabas.Tools;

/// <summary>The tools by name. Only the requested one is created, to keep the start of the process fast. Stateless.</summary>
internal static class ToolCatalog
{
    /// <summary>All names, in the order in which they are listed.</summary>
    public static IReadOnlyList<string> Names { get; } =
    [
        "topics",
        "console-producer",
        "console-consumer",
        "console-share-consumer",
        "consumer-groups",
        "share-groups",
        "groups",
        "streams-groups",
        "streams-application-reset",
        "configs",
        "client-metrics",
        "acls",
        "delegation-tokens",
        "transactions",
        "get-offsets",
        "delete-records",
        "log-dirs",
        "reassign-partitions",
        "leader-election",
        "replica-verification",
        "broker-api-versions",
        "cluster",
        "metadata-quorum",
        "features",
        "dump-log",
        "metadata-shell",
        "producer-perf-test",
        "consumer-perf-test",
        "share-consumer-perf-test",
        "e2e-latency",
        "verifiable-producer",
        "verifiable-consumer",
        "verifiable-share-consumer",
        "top",
        "why",
        "balance",
        "drain",
        "can-stop",
        "redrive",
        "jobs",
        "schemas",
        "produce",
        "consume",
        "profile",
        "rules",
        "apply",
        "export",
        "usage",
    ];

    /// <summary>The tool with this name, or null if there is none.</summary>
    public static Tool? Find(string name) => name switch
    {
        "topics" => new TopicsTool(),
        "console-producer" => new ConsoleProducerTool(),
        "console-consumer" => new ConsoleConsumerTool(),
        "console-share-consumer" => new ConsoleShareConsumerTool(),
        "consumer-groups" => new ConsumerGroupsTool(),
        "share-groups" => new ShareGroupsTool(),
        "groups" => new GroupsTool(),
        "streams-groups" => new StreamsGroupsTool(),
        "streams-application-reset" => new StreamsResetTool(),
        "configs" => new ConfigsTool(),
        "client-metrics" => new ClientMetricsTool(),
        "acls" => new AclsTool(),
        "delegation-tokens" => new DelegationTokensTool(),
        "transactions" => new TransactionsTool(),
        "get-offsets" => new GetOffsetsTool(),
        "delete-records" => new DeleteRecordsTool(),
        "log-dirs" => new LogDirsTool(),
        "reassign-partitions" => new ReassignPartitionsTool(),
        "leader-election" => new LeaderElectionTool(),
        "replica-verification" => new ReplicaVerificationTool(),
        "broker-api-versions" => new BrokerApiVersionsTool(),
        "cluster" => new ClusterTool(),
        "metadata-quorum" => new MetadataQuorumTool(),
        "features" => new FeaturesTool(),
        "dump-log" => new DumpLogTool(isPublicKey: static _ => false),
        "metadata-shell" => new MetadataShellTool(isPublicKey: static _ => false),
        "producer-perf-test" => new ProducerPerfTool(),
        "consumer-perf-test" => new ConsumerPerfTool(),
        "share-consumer-perf-test" => new ShareConsumerPerfTool(),
        "e2e-latency" => new EndToEndLatencyTool(),
        "verifiable-producer" => new VerifiableProducerTool(),
        "verifiable-consumer" => new VerifiableConsumerTool(),
        "verifiable-share-consumer" => new VerifiableShareConsumerTool(),
        "top" => new TopTool(),
        "why" => new WhyTool(),
        "balance" => new BalanceTool(),
        "drain" => new DrainTool(),
        "can-stop" => new CanStopTool(),
        "redrive" => new RedriveTool(),
        "jobs" => new JobsTool(),
        "schemas" => new SchemasTool(),
        "produce" => new ProduceTool(),
        "consume" => new ConsumeTool(),
        "profile" => new ProfileTool(),
        "rules" => new RulesTool(),
        "apply" => new ApplyTool(),
        "export" => new ExportTool(),
        "usage" => new UsageTool(),
        _ => null,
    };
}
