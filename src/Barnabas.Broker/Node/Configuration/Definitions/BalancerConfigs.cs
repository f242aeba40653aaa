using Barnabas.Broker.Configuration.Constraints;
using Barnabas.Metadata.Balancing;
using static Barnabas.Broker.Configuration.ConfigImportance;
using static Barnabas.Broker.Configuration.ConfigUpdateMode;

namespace Barnabas.Broker.Configuration.Definitions;

/// <summary>The balancer. Apache Kafka has none of these keys.</summary>
internal static class BalancerConfigs
{
    public const string Off = "off";
    public const string Heal = "heal";
    public const string Auto = "auto";

    public static readonly ThemeBuilder Theme = new("Balancer");

    public static readonly ConfigKey<string> BalancerMode =
        Theme.String("barnabas.balancer.mode", Medium, ClusterWide).Default(Off).OneOf(Off, Heal, Auto).Internal().ActedOn()
            .Doc("With heal, replace lost replicas, use all racks and relieve full disks. With auto, also even out the brokers.");

    public static readonly ConfigKey<long> BalancerHealAfterMs =
        Theme.Long("barnabas.balancer.heal.after.ms", Medium, ClusterWide).Default(1_800_000).AtLeast(-1).Internal().ActedOn()
            .Doc("How long a broker or a disk must be down before its replicas are replaced; -1 is never.");

    public static readonly ConfigKey<long> BalancerThrottle =
        Theme.Long(Balancer.ThrottleSetting, Medium, ClusterWide).Default(Goals.DefaultThrottle).AtLeast(1).Internal().ActedOn()
            .Doc("Bytes per second that each broker copies for the balancer.");

    public static readonly ConfigKey<string> BalancerExcludeTopics =
        Theme.String(Balancer.ExcludeSetting, Low, ClusterWide).Default("").Must(new TopicPatternConstraint()).Internal().ActedOn()
            .Doc("Regular expressions, separated by commas, for topics that are not balanced or healed, and do not grow with the cluster.");
}
