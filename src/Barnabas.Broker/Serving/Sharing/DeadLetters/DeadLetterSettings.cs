using Barnabas.Broker.Configuration;
using Barnabas.Broker.Configuration.Definitions;
using Barnabas.Metadata;
using Barnabas.Metadata.Features;
using Barnabas.Metadata.Images;
using static Barnabas.Broker.Configuration.Definitions.SharingConfigs;

namespace Barnabas.Broker.Sharing.DeadLetters;

/// <summary>Reads the <c>errors.deadletterqueue</c> keys of groups, topics and the broker. Stateless.</summary>
internal static class DeadLetterSettings
{
    private const int FirstShareVersion = 2;

    /// <summary>Returns the group's dead-letter topic, or null if it names none.</summary>
    public static string? TopicOf(string groupId, MetadataImage image) =>
        TopicIn(image.Configurations.Of(new ConfigResource(ConfigResourceType.Group, groupId)));

    public static string? TopicIn(IReadOnlyDictionary<string, string> group) =>
        group.GetValueOrDefault(GroupConfigs.ErrorsDeadLetterQueueTopicName.Name)?.Trim() is { Length: > 0 } topic
            ? topic
            : null;

    /// <summary>The groups that name a dead-letter topic.</summary>
    public static IEnumerable<string> GroupsIn(MetadataImage image) => image.Configurations.Resources
        .Where(static pair => pair.Key.Type == ConfigResourceType.Group && TopicIn(pair.Value) is not null)
        .Select(static pair => pair.Key.Name);

    public static bool CopiesRecords(string groupId, MetadataImage image) =>
        IsTrue(OfGroup(groupId, GroupConfigs.ErrorsDeadLetterQueueCopyRecordEnable.Name, image));

    /// <summary>
    /// Returns why a topic must not get dead letters, or null if it may. The broker writes them with its own rights, so these rules are all that keeps a group
    /// from writing into any topic.
    /// </summary>
    public static string? Refusal(string topic, MetadataImage image, BrokerConfiguration broker)
    {
        if (image.Features.LevelOf(FeatureName.ShareVersion) < FirstShareVersion)
        {
            return "Dead letters need share.version 2. "
                + "Run: barnabas features --bootstrap-server HOST:PORT upgrade --feature share.version=2";
        }

        string prefix = broker.Get(ErrorsDeadLetterQueueTopicNamePrefix);
        if (topic.StartsWith("__", StringComparison.Ordinal) || TopicName.Fault(topic) is not null)
        {
            return $"'{topic}' is not a valid name for a dead-letter topic. Change the group's {GroupConfigs.ErrorsDeadLetterQueueTopicName}.";
        }

        if (!topic.StartsWith(prefix, StringComparison.Ordinal))
        {
            return $"The name of dead-letter topic {topic} does not start with '{prefix}'. "
                + $"Change the group's {GroupConfigs.ErrorsDeadLetterQueueTopicName}, or the brokers' {ErrorsDeadLetterQueueTopicNamePrefix}.";
        }

        if (image.Topics.Find(topic) is null)
        {
            return broker.Get(ErrorsDeadLetterQueueAutoCreateTopicsEnable)
                ? null
                : $"Dead-letter topic {topic} does not exist. "
                    + $"Create it with {TopicConfigs.ErrorsDeadLetterQueueGroupEnable}=true, "
                    + $"or set the brokers' {ErrorsDeadLetterQueueAutoCreateTopicsEnable}=true.";
        }

        return IsTrue(image.Configurations.OfTopic(topic).GetValueOrDefault(
            TopicConfigs.ErrorsDeadLetterQueueGroupEnable.Name))
            ? null
            : $"Topic {topic} does not accept dead letters. Set its {TopicConfigs.ErrorsDeadLetterQueueGroupEnable}=true.";
    }

    public static bool IsCompacted(string topic, MetadataImage image, BrokerConfiguration broker) =>
        broker.ForTopic(image.Configurations.OfTopic(topic)).Get(TopicConfigs.CleanupPolicy).Contains("compact");

    /// <summary>Returns the size of the largest batch that a topic accepts.</summary>
    public static int MaxBatchBytes(string topic, MetadataImage image, BrokerConfiguration broker)
    {
        var log = broker.ForTopic(image.Configurations.OfTopic(topic)).Log;
        return Math.Min(log.MaxMessageBytes, log.SegmentBytes);
    }

    private static string? OfGroup(string groupId, string key, MetadataImage image) =>
        image.Configurations.Of(new(ConfigResourceType.Group, groupId)).GetValueOrDefault(key);

    private static bool IsTrue(string? text) => bool.TryParse(text, out bool value) && value;
}
