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

    /// <summary>Returns the group's dead-letter topic, or null if it has none or the cluster's <c>share.version</c> is too low.</summary>
    public static string? TopicOf(string groupId, MetadataImage image) => NamedTopic(groupId, image) is { } topic && AreAvailable(image) ? topic : null;

    /// <summary>Returns the dead-letter topic that the group names in vain, because the cluster's <c>share.version</c> is too low; otherwise null.</summary>
    public static string? IgnoredTopicOf(string groupId, MetadataImage image) => AreAvailable(image) ? null : NamedTopic(groupId, image);

    public static bool CopiesRecords(string groupId, MetadataImage image) =>
        IsTrue(OfGroup(groupId, GroupConfigs.ErrorsDeadLetterQueueCopyRecordEnable.Name, image));

    /// <summary>
    /// Returns why a topic must not get dead letters, or null if it may. The broker writes them with its own rights, so these rules are all that keeps a group
    /// from writing into any topic.
    /// </summary>
    public static string? Refusal(string topic, MetadataImage image, BrokerConfiguration broker)
    {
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

    /// <summary>Returns the size of the largest batch that a topic accepts.</summary>
    public static int MaxBatchBytes(string topic, MetadataImage image, BrokerConfiguration broker)
    {
        var log = broker.ForTopic(image.Configurations.OfTopic(topic)).Log;
        return Math.Min(log.MaxMessageBytes, log.SegmentBytes);
    }

    private static bool AreAvailable(MetadataImage image) => image.Features.LevelOf(FeatureName.ShareVersion) >= FirstShareVersion;

    private static string? NamedTopic(string groupId, MetadataImage image) =>
        OfGroup(groupId, GroupConfigs.ErrorsDeadLetterQueueTopicName.Name, image)?.Trim() is { Length: > 0 } topic
            ? topic
            : null;

    private static string? OfGroup(string groupId, string key, MetadataImage image) =>
        image.Configurations.Of(new(ConfigResourceType.Group, groupId)).GetValueOrDefault(key);

    private static bool IsTrue(string? text) => bool.TryParse(text, out bool value) && value;
}
