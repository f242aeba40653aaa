using System.Globalization;
using System.Runtime.CompilerServices;
using Barnabas.Metadata.Control;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Copying;
using Barnabas.Protocol.Errors;

namespace Barnabas.Metadata.Rules;

/// <summary>A cluster's rules, and their judgement of a topic or of its change: docs/reference/topic-rules.md. Immutable.</summary>
internal sealed class TopicRules(IReadOnlyList<TopicRule> all)
{
    /// <summary>A feature that is never finalized. A node that enforces rules offers it in its registration.</summary>
    public const string Feature = "barnabas.topic.rules";

    internal const int MaxRules = 200;

    /// <summary>Images share their cluster-wide settings until those change, so the rules are parsed once for each change.</summary>
    private static readonly ConditionalWeakTable<IReadOnlyDictionary<string, string>, TopicRules> Parsed = [];

    public IReadOnlyList<TopicRule> All => all;

    public bool IsEmpty => all.Count == 0;

    public bool ProtectsAny => all.Any(static rule => rule.IsProtecting);

    public static TopicRules Of(MetadataImage image) =>
        Parsed.GetValue(image.Configurations.Of(ConfigResource.ClusterDefault), static settings => In(settings));

    public static TopicRules In(IEnumerable<KeyValuePair<string, string>> clusterSettings) => new(
    [
        .. clusterSettings.Where(static setting => TopicRule.IsKey(setting.Key))
            .Select(static setting => new TopicRule(setting.Key[TopicRule.KeyPrefix.Length..], setting.Value))
            .OrderBy(static rule => rule.Name, StringComparer.Ordinal),
    ]);

    /// <summary>
    /// The voters and the running brokers of Apache Kafka. The registration of a retired controller does
    /// not count, because most metadata versions cannot remove it.
    /// </summary>
    public static int[] NodesThatIgnore(ClusterImage cluster, IEnumerable<int> voters)
    {
        var brokers = cluster.Brokers.Values.Where(static one => !one.Fenced && !one.SupportedFeatures.ContainsKey(Feature));
        var controllers = cluster.Controllers.Values.Where(one => voters.Contains(one.Id) && !one.SupportedFeatures.ContainsKey(Feature));
        return [.. brokers.Select(static one => one.Id).Union(controllers.Select(static one => one.Id)).Order()];
    }

    /// <summary>What a topic lacks to comply.</summary>
    public IEnumerable<Breach> BreachesOf(TopicShape topic) => Breaches(null, topic);

    /// <summary>Allows a change that leaves every demand met, or no further from being met.</summary>
    /// <param name="before">Null for a new topic.</param>
    /// <param name="after">The topic as the request would leave it.</param>
    public ApiError CheckChange(TopicShape? before, TopicShape after)
    {
        if (IsEmpty)
        {
            return ApiError.None;
        }

        // A copy loses its records at its source's request, and an unfinished restore can be deleted.
        bool losesProtection = (before is { IsCopy: false } && after.IsCopy) || (before is { IsRestoring: false } && after.IsRestoring);
        if (losesProtection && ProtectorOf(after.Name) is { } protector)
        {
            return Protects(protector, after.Name, "replaced by a copy");
        }

        ApiError breach = CheckDemands(before, after);
        return breach.IsFailure || before is null ? breach : CheckKeeping(before, after);
    }

    /// <summary>Refuses settings under which a protected topic keeps less. A copy gets the limits of its original.</summary>
    public ApiError CheckKeeping(TopicShape before, TopicShape after) =>
        !before.IsCopy && ProtectorOf(after.Name) is { } rule && Retention.LossOf(before, after) is { } key
            ? Protects(rule, after.Name, $"given a {key} under which it keeps less")
            : ApiError.None;

    /// <summary>A restore replaces a topic only with one that gets all of its records, and more.</summary>
    public ApiError CheckReplacement(TopicShape replaced, TopicShape successor) =>
        !successor.IsRestoring && CheckDeletion(replaced) is { IsFailure: true } refusal ? refusal : CheckDemands(replaced, successor);

    /// <summary>An unfinished restore can be cancelled, because the backup has all of its records.</summary>
    public ApiError CheckDeletion(TopicShape topic) =>
        ProtectorOf(topic.Name) is { } rule && !topic.IsRestoring
            ? Protects(rule, topic.Name, "deleted or replaced")
            : ApiError.None;

    /// <summary>A copy starts where its source starts, and Kafka Streams relies on deleting what it has repartitioned.</summary>
    public ApiError CheckRecordDeletion(TopicShape topic) =>
        ProtectorOf(topic.Name) is { } rule && !topic.IsCopy && !StreamsTopicNames.IsRepartition(topic.Name)
            ? Protects(rule, topic.Name, "emptied")
            : ApiError.None;

    public ApiError CheckSchemaDeletion(string topic) =>
        ProtectorOf(topic) is { } rule ? Protects(rule, topic, "deprived of its schemas") : ApiError.None;

    public TopicRule? ProtectorOf(string topic) => all.FirstOrDefault(rule => rule.Protects(topic));

    /// <summary>The shortest <c>retention.ms</c> that all rules allow for a topic; null if they have no lower bound.</summary>
    public string? LeastRetentionOf(string topic) => all.Where(rule => rule.AppliesTo(topic))
        .SelectMany(static rule => rule.Demands.OfType<ValueDemand>())
        .Where(static demand => demand is { Key: Retention.Time, Ranges.Count: > 0 })
        .Max(static demand => (decimal?)demand.Ranges.Min(static range => range.Min)) is { } least and > 0
            ? least.ToString(CultureInfo.InvariantCulture)
            : null;

    private static ApiError Protects(TopicRule rule, string topic, string change) => new(
        ErrorCode.PolicyViolation,
        $"The rule '{rule.Name}' protects topic {topic}, so it cannot be {change}. "
        + $"An administrator can exempt the topic with: barnabas rules exempt {rule.Name} {topic}");

    /// <summary>Restores and mirrors suspend the retention while they copy, and then bring back the original's.</summary>
    private static bool IsLeftToCopier(string key, TopicShape? before, TopicShape after) =>
        key is "retention.ms" or "retention.bytes" or "local.retention.ms" or "local.retention.bytes" or "cleanup.policy"
        && (after.IsCopy || before?.IsCopy == true || after.ValueOf(key) == LiftedLimit.Value);

    private ApiError CheckDemands(TopicShape? before, TopicShape after) =>
        Breaches(before, after).FirstOrDefault(breach => !IsLeftToCopier(breach.Demand.Key, before, after)) is { } first
            ? new ApiError(ErrorCode.PolicyViolation, $"The rule '{first.Rule.Name}' refuses this for topic {after.Name}: {first}.")
            : ApiError.None;

    private IEnumerable<Breach> Breaches(TopicShape? before, TopicShape after) =>
        from rule in all
        where rule.AppliesTo(after.Name)
        from demand in rule.Demands
        let value = after.ValueOf(demand.Key)
        where (before is null || !demand.IsNoWorse(before.ValueOf(demand.Key), value)) && value is not null && !demand.IsMetBy(value)
        select new Breach(rule, demand, value);
}

/// <summary>A value of a topic that a rule does not allow.</summary>
internal sealed record Breach(TopicRule Rule, Demand Demand, string Value)
{
    private const int MaxShownLength = 249;

    public override string ToString() => $"{Demand.Key} must {Demand.Allowed}, not {Value[..Math.Min(Value.Length, MaxShownLength)]}";
}
