using Barnabas.Broker.Checks;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Metadata;
using Barnabas.Broker.Modes;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Rules;
using Barnabas.Metadata.Status;

namespace Barnabas.Broker.Status;

/// <summary>Reports rules that are not enforced, exemptions, and topics that do not comply. Stateless.</summary>
internal static class RuleCheck
{
    public static void Run(Inspection inspection, INodeMetadata metadata, BrokerConfiguration configuration)
    {
        MetadataImage image = metadata.Image;
        TopicRules rules = TopicRules.Of(image);
        if (rules.IsEmpty)
        {
            return;
        }

        IEnumerable<int> voters = metadata is QuorumMetadata quorum ? quorum.Voters.Keys : [];

        // An upgrade is the remedy, so tools that do not know the code must not hold back its restarts.
        if (TopicRules.NodesThatIgnore(image.Cluster, voters) is [_, ..] nodes)
        {
            Problem ignored = ProblemKind.RulesNotEnforced.Of(
                "Some nodes ignore the rules for topics, because they run Apache Kafka, an earlier release or ZooKeeper mode.",
                "Upgrade these nodes, or remove the rules with `barnabas rules delete RULE`.");
            inspection.Report(ignored with { Nodes = nodes, AllowsRestarts = true });
        }

        if (rules.All.SelectMany(TopicRuleSettings.ErrorsOf).Take(Problem.MaxDetails).ToList() is [_, ..] errors)
        {
            Problem invalid = ProblemKind.RulesNotEnforced.Of(
                "A rule for topics has terms that have no effect.", "Remove the rule with `barnabas rules delete RULE`, and set it again.");
            inspection.Report(invalid with { Details = errors, AllowsRestarts = true });
        }

        // Tools take a node's problems from its other reply, so this notice does not count as one.
        if (inspection.Query.IsForCluster && NonCompliant(image, rules, configuration) is [_, ..] topics)
        {
            inspection.Report(new Problem(ProblemKind.TopicsBreakRules, IsCritical: false, "", "") { Partitions = topics });
        }

        var exempt = rules.All.SelectMany(static rule => rule.Exemptions, static (rule, one) => (Rule: rule.Name, one.Topic, one.EndText)).ToList();
        if (inspection.Query.IsForCluster && exempt.Count > 0)
        {
            inspection.Report(new Problem(ProblemKind.TopicsExempt, IsCritical: false, "", "")
            {
                Partitions = [.. exempt.Select(static one => new PartitionName(one.Topic))],
                Details = [.. exempt.Take(Problem.MaxDetails).Select(static one => $"{one.Topic} from {one.Rule} until {one.EndText}")],
            });
        }
    }

    private static PartitionName[] NonCompliant(MetadataImage image, TopicRules rules, BrokerConfiguration configuration)
    {
        var inherited = configuration.TopicDefaults.Describe(defaultMinInSync: null)
            .ToDictionary(static entry => entry.Name, static entry => entry.Value);
        Func<string, string?> defaults = key =>
            inherited.GetValueOrDefault(key, ConfigTable.Topic.TryFind(key, out var definition) ? definition.DefaultText : null);
        return
        [
            .. from topic in image.Topics.ById.Values
               let shape = TopicShape.Of(image, topic) with { Defaults = defaults }
               where topic.Partitions.Select(TopicShape.ReplicasOf).Distinct()
                   .Any(replicas => rules.BreachesOf(shape with { Replicas = replicas }).Any())
               select new PartitionName(topic.Name),
        ];
    }
}
