namespace Barnabas.Metadata.Rules;

/// <summary>Answers whether other settings let a topic keep less, for the controller and for each broker. Stateless.</summary>
internal static class Keeping
{
    public const string RetentionKey = "retention.ms";

    /// <summary>Only brokers have this setting, so a topic always inherits it.</summary>
    public const string LateRecordsKey = "barnabas.log.keep.late.records";

    private const string PolicyKey = "cleanup.policy";
    private const string TieringKey = "remote.storage.enable";

    /// <summary>Whatever decides which records stay. Settings that decide only when the others go, such as <c>segment.ms</c>, do not.</summary>
    public static IReadOnlyList<string> Keys { get; } =
        [TieringKey, PolicyKey, RetentionKey, "retention.bytes", "min.compaction.lag.ms", "delete.retention.ms", LateRecordsKey];

    /// <summary>The first setting by which the topic keeps less afterwards; null if there is none.</summary>
    public static string? LossOf(TopicShape before, TopicShape after) => Keys.FirstOrDefault(key => Kept(after, key) < Kept(before, key));

    /// <summary>A larger number keeps more. A limit that the cleanup policy does not apply counts as unlimited.</summary>
    private static decimal Kept(TopicShape topic, string key) => key switch
    {
        TieringKey => Has(topic, key, "true") ? 1 : 0,
        PolicyKey => IsCompacted(topic) ? 0 : 1,
        LateRecordsKey => Has(topic, key, "false") && Kept(topic, RetentionKey) != ValueDemand.Unlimited ? 0 : 1,
        RetentionKey or "retention.bytes" => Limit(topic, key, applies: topic.ValueOf(PolicyKey) is null || Has(topic, PolicyKey, "delete")),
        _ => Limit(topic, key, IsCompacted(topic)),
    };

    private static decimal Limit(TopicShape topic, string key, bool applies) =>
        applies && ValueDemand.NumberOf(topic.ValueOf(key)) is { } limit and >= 0 ? limit : ValueDemand.Unlimited;

    private static bool IsCompacted(TopicShape topic) => Has(topic, PolicyKey, "compact") && !Has(topic, TieringKey, "true");

    private static bool Has(TopicShape topic, string key, string word) =>
        topic.ValueOf(key)?.Contains(word, StringComparison.OrdinalIgnoreCase) == true;
}
