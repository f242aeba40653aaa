using Barnabas.Metadata.Images;
using Barnabas.Metadata.Rules;
using Barnabas.Metadata.Status;

namespace Barnabas.Broker.Configuration;

/// <summary>Checks the settings that hold rules for topics, so that no rule is stored that would have no effect. Stateless.</summary>
internal static class TopicRuleSettings
{
    public const string Page = "docs/operate/topic-rules.md";

    public static bool IsOfFamily(string key) => key == TopicRule.Family || TopicRule.IsKey(key);

    public static string Misplaced(string key) =>
        $"{key} would have no effect here, because rules belong to the whole cluster. Set it with barnabas rules: see {Page}.";

    /// <summary>Returns null if the cluster can store and enforce the new rules among these settings.</summary>
    /// <param name="image">The cluster before the change.</param>
    /// <param name="voters">The quorum's voters.</param>
    /// <param name="resource">One broker, or all.</param>
    /// <param name="values">All settings of the resource after the change.</param>
    public static string? ErrorOf(
        MetadataImage image, IEnumerable<int> voters, ConfigResource resource, IReadOnlyDictionary<string, string> values)
    {
        var before = image.Configurations.Of(resource);
        var changed = values.Where(pair => IsOfFamily(pair.Key) && before.GetValueOrDefault(pair.Key) != pair.Value).ToList();
        if (changed.Count == 0)
        {
            return null;
        }

        if (resource != ConfigResource.ClusterDefault || changed.Exists(static pair => pair.Key == TopicRule.Family))
        {
            return Misplaced(changed[0].Key);
        }

        if (values.Keys.Count(TopicRule.IsKey) > TopicRules.MaxRules)
        {
            return $"A cluster can have {TopicRules.MaxRules} rules at most.";
        }

        if (TopicRules.In(changed).All.SelectMany(ErrorsOf).FirstOrDefault() is { } error)
        {
            return error;
        }

        if (image.Features.UsesZooKeeper)
        {
            return "Rules for topics need a cluster in KRaft mode. Finish the migration from ZooKeeper first.";
        }

        if (!image.Features.MetadataVersion.SupportsControllerRegistration && !voters.All(image.Cluster.Brokers.ContainsKey))
        {
            return "Dedicated controllers can say that they enforce rules only with metadata.version 3.7-IV0 or later. "
                + "Upgrade metadata.version with barnabas features.";
        }

        return TopicRules.NodesThatIgnore(image.Cluster, voters) is [_, ..] nodes
            ? $"The rule would be ignored by Apache Kafka or an earlier release on {StatusWords.Named("node", nodes)}. Upgrade all nodes first."
            : null;
    }

    public static IEnumerable<string> ErrorsOf(TopicRule rule) => rule.Errors
        .Concat(rule.Demands.OfType<ValueDemand>().Select(ErrorOf).OfType<string>())
        .Select(error => $"The rule '{rule.Name}' is invalid. {error}");

    private static string? ErrorOf(ValueDemand demand)
    {
        ConfigDefinition? setting = null;
        if (demand.Key is not (TopicShape.PartitionsKey or TopicShape.ReplicasKey) && !ConfigTable.Topic.TryFind(demand.Key, out setting))
        {
            return $"'{demand.Key}' is neither a topic's setting nor one of prefix, except, name, partitions, replicas and protected.";
        }

        if (setting is null or { Type: ConfigType.Int or ConfigType.Short or ConfigType.Long or ConfigType.Double })
        {
            return demand.Words is [var word, ..] ? $"{demand.Key} is a number, but '{word}' is not." : null;
        }

        return demand.Ranges.Count > 0
            ? $"{demand.Key} is not a number. List its allowed values, separated by |."
            : demand.Words.Select(word => ConfigValue.TryParse(setting, word, out _, out string? error) ? null : error)
                .FirstOrDefault(static error => error is not null);
    }
}
