using Barnabas.Client.Administration.Security;
using Barnabas.Client.Administration.Topics;
using Barnabas.Metadata.Rules;

namespace Barnabas.Operations.Declaring;

/// <summary>One thing that can be declared. <see cref="Claims"/> stores hashes of these texts, so never reword them. Immutable.</summary>
internal readonly record struct Subject(string Kind, string Name)
{
    public const string TopicKind = "topic", AclKind = "ACL", TeamKind = "team", UserKind = "user";

    public static Subject Topic(string name) => new(TopicKind, name);

    public static Subject Rule(string key) => new("rule", key[TopicRule.KeyPrefix.Length..]);

    public static Subject Quota(string entity) => new("quota of", entity);

    public static Subject Team(string name) => new(TeamKind, name);

    public static Subject User(string name) => new(UserKind, name);

    /// <summary>The key under which a file claims a topic's partitions and replicas, which tells an edit from a change by hand.</summary>
    public static string ShapeKeyOf(NewTopic topic) => $"shape {topic.Partitions} {topic.ReplicationFactor}";

    public static Subject Acl(AclBinding acl) => new(
        AclKind,
        $"{acl.Permission} {acl.Principal} to {acl.Operation} {acl.ResourceType} "
            + $"{(acl.PatternType == AclPatternType.Prefixed ? "prefix " : "")}'{acl.ResourceName}'{(acl.Host == "*" ? "" : $" from {acl.Host}")}");

    /// <summary>The subject that owns a setting of a topic or of the cluster.</summary>
    public static Subject OfSetting(string topic, string key) => topic == SettingsPlan.Cluster ? Rule(key) : Topic(topic);

    public override string ToString() => $"The {Kind} {Name}";
}
