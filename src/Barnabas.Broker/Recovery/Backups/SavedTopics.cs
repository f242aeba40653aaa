using System.IO.Enumeration;
using Barnabas.Broker.Configuration.Definitions;
using Barnabas.Broker.Topics;
using Barnabas.Metadata;
using Barnabas.Storage.Tiering.Catalog;

namespace Barnabas.Broker.Backups;

/// <summary>Says whose records go into packs. Pure.</summary>
internal static class SavedTopics
{
    /// <summary>A restore ends all transactions, and makes the catalog from the segments.</summary>
    public static bool CanSave(string topic) => topic is not (TopicName.TransactionState or RemoteMetadataRecords.Topic);

    public static bool HasPositions(string topic) => topic is TopicName.ConsumerOffsets or TopicName.ShareGroupState;

    /// <summary>Whether a restore reads the cluster's state from it, instead of copying it.</summary>
    public static bool HasState(string topic) => HasPositions(topic) || topic == InternalTopicSettings.Schemas;

    public static bool IsTiered(SavedTopic topic) =>
        bool.TryParse(topic.Settings.GetValueOrDefault(TopicConfigs.RemoteStorageEnable.Name), out bool isTiered) && isTiered;

    public static bool IsExcluded(string topic, IEnumerable<string> patterns) => CanSave(topic) && !HasState(topic)
        && patterns.Any(pattern => FileSystemName.MatchesSimpleExpression(pattern, topic, ignoreCase: false));
}
