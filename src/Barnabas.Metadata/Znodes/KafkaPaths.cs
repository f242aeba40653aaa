using System.Collections.Immutable;

namespace Barnabas.Metadata.Znodes;

/// <summary>Kafka's ZooKeeper paths, relative to the cluster's root. Stateless.</summary>
internal static class KafkaPaths
{
    public const string Root = "/";
    public const string ClusterId = "/cluster/id";
    public const string Controller = "/controller";
    public const string ControllerEpoch = "/controller_epoch";
    public const string Features = "/feature";
    public const string Migration = "/migration";
    public const string ProducerIds = "/latest_producer_id_block";
    public const string Brokers = "/brokers/ids";
    public const string BrokerSequence = "/brokers/seqid";
    public const string Topics = "/brokers/topics";
    public const string Deletions = "/admin/delete_topics";
    public const string Reassignments = "/admin/reassign_partitions";
    public const string Elections = "/admin/preferred_replica_election";
    public const string DirectoryEvents = "/log_dir_event_notification";
    public const string ConfigChanges = "/config/changes";
    public const string LiteralAclChanges = "/kafka-acl-changes";
    public const string PrefixedAclChanges = "/kafka-acl-extended-changes";
    public const string TokenChanges = "/delegation_token/token_changes";
    public const string Tokens = "/delegation_token/tokens";

    /// <summary>The name of the znode with the defaults of all brokers, users, clients or addresses.</summary>
    public const string Default = "<default>";

    private const string IsrChanges = "/isr_change_notification";

    /// <summary>The znodes that every cluster has from its first start.</summary>
    public static ImmutableArray<string> Permanent { get; } =
    [
        Brokers, Topics, BrokerSequence, Deletions, ProducerIds, DirectoryEvents, IsrChanges, ConfigChanges,
        "/config/topics", "/config/brokers", "/config/clients", "/config/users", "/config/ips", "/consumers",
    ];

    /// <summary>The parents of notifications, which only Apache Kafka's brokers need, and only for a moment.</summary>
    public static ImmutableArray<string> Notifications { get; } = [ConfigChanges, LiteralAclChanges, PrefixedAclChanges, TokenChanges, IsrChanges];

    public static string Broker(int id) => $"{Brokers}/{id}";

    public static string Topic(string name) => $"{Topics}/{name}";

    /// <summary>The parent of a topic's partitions. Apache Kafka ignores its data; we keep a copy of the topic id there.</summary>
    public static string Partitions(string topic) => $"{Topics}/{topic}/partitions";

    public static string State(string topic, int partition) => $"{Topics}/{topic}/partitions/{partition}/state";

    public static string TopicConfig(string name) => $"/config/topics/{name}";

    public static string Deletion(string topic) => $"{Deletions}/{topic}";

    public static string Join(string parent, string name) => parent == Root ? Root + name : $"{parent}/{name}";

    public static string? ParentOf(string path) => path == Root ? null : path[..Math.Max(1, path.LastIndexOf('/'))];

    public static string NameOf(string path) => path[(path.LastIndexOf('/') + 1)..];

    public static string[] Split(string path) => path.Split('/', StringSplitOptions.RemoveEmptyEntries);

    /// <summary>Whether ZooKeeper accepts a string as the name of a znode.</summary>
    public static bool IsName(string name) =>
        name is not ("" or "." or "..") && !name.Any(static c => c is '/' or (>= '\ud800' and <= '\uf8ff') or >= '\ufff0' || char.IsControl(c));

    /// <summary>Whether a znode may hold credentials, so that <c>zookeeper.set.acl</c> hides it from others.</summary>
    public static bool IsSecret(string path) => Split(path) is ["config", "users" or "brokers", ..] or ["delegation_token", "tokens", ..];

    /// <summary>Whether a broker needs a znode's data and its children. Other applications, and other clusters, may have znodes under the same root.</summary>
    public static (bool Data, bool Children) InterestIn(string path) => Split(path) switch
    {
        ["brokers", "topics", _] or ["brokers", "topics", _, "partitions"] or ["config", "users", _] => (true, true),

        ["brokers", "topics", _, "partitions", _, "state"] or ["brokers", "ids", _] or ["cluster", "id"]
            or ["controller" or "controller_epoch" or "feature" or "migration" or "latest_producer_id_block"]
            or ["config", "changes"] or ["config", "topics" or "brokers" or "clients" or "ips", _] or ["config", "users", _, "clients", _]
            or ["admin", "reassign_partitions" or "preferred_replica_election"] or ["admin", "delete_topics", _] or ["log_dir_event_notification", _]
            or ["kafka-acl", _, _] or ["kafka-acl-extended", "prefixed", _, _] or ["kafka-acl-changes" or "kafka-acl-extended-changes"]
            or ["delegation_token", "tokens", _] or ["delegation_token", "token_changes"] => (true, false),

        [] or ["brokers" or "cluster" or "config" or "admin" or "log_dir_event_notification" or "kafka-acl" or "kafka-acl-extended" or "delegation_token"]
            or ["brokers", "ids"] or ["brokers", "topics", ..]
            or ["config", "topics" or "brokers" or "clients" or "ips" or "users"] or ["config", "users", _, "clients"] or ["admin", "delete_topics"]
            or ["kafka-acl", _] or ["kafka-acl-extended", "prefixed"] or ["kafka-acl-extended", "prefixed", _] or ["delegation_token", "tokens"] => (false, true),

        _ => (false, false),
    };
}
