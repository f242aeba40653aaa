using Barnabas.Broker.Configuration.Definitions;
using Barnabas.Metadata;
using Barnabas.Storage.Tiering.Catalog;
using static Barnabas.Broker.Configuration.Definitions.TopicConfigs;

namespace Barnabas.Broker.Configuration;

/// <summary>Checks the settings of tiered storage in a topic, with those that it inherits. Clients receive the messages with INVALID_CONFIG.</summary>
internal static class TieredTopicRules
{
    public const string NoStore = "Tiered Storage functionality is disabled in the broker. Topic cannot be configured with remote log storage.";

    private const long Unlimited = -1;
    private const long FollowsTotal = -2;

    /// <summary>Whether a controller with these settings lets topics be tiered. One that is no broker needs no store of its own.</summary>
    public static bool AllowsTiering(BrokerConfiguration node) =>
        !node.ZooKeeper.IsMode
        && (RemoteStoreSettings.Read(node).Address is not null || (!node.IsBroker && node.Get(TieredStorageConfigs.RemoteLogStorageSystemEnable)));

    /// <summary>What a broker tells the controller. Null in ZooKeeper mode, which has no tiered storage.</summary>
    public static bool? HasStore(BrokerConfiguration broker) =>
        broker.ZooKeeper.IsMode ? null : RemoteStoreSettings.Read(broker).Address is not null;

    /// <summary>The brokers read these topics from their own disks.</summary>
    public static bool MustStayLocal(string topic) => TopicName.IsInternal(topic) || topic is RemoteMetadataRecords.Topic or "_schemas";

    /// <summary>Returns the first error, or null. Also for a controller without a store, because its brokers may have one.</summary>
    public static string? Validate(string name, TopicConfiguration topic, bool wasTiered)
    {
        if (!topic.IsTiered)
        {
            return wasTiered && !topic.Get(RemoteLogDeleteOnDisable)
                ? "Switching remote.storage.enable off gives up the records that are only in the store. To do that, also set "
                    + "remote.log.delete.on.disable=true. To keep them readable, set remote.log.copy.disable=true instead."
                : null;
        }

        if (MustStayLocal(name))
        {
            return $"{name} cannot be tiered, because the brokers keep their own state in it.";
        }

        if (topic.Get(CleanupPolicy).Any(static policy => policy != "delete"))
        {
            return "A tiered topic cannot be compacted: cleanup.policy must be delete, or empty.";
        }

        return Check(topic, RetentionBytes, LocalRetentionBytes, RemoteCopyLagBytes) ?? Check(topic, RetentionMs, LocalRetentionMs, RemoteCopyLagMs);
    }

    private static string? Check(TopicConfiguration topic, ConfigKey<long> totalKey, ConfigKey<long> localKey, ConfigKey<long> lagKey)
    {
        long total = topic.Get(totalKey);
        long local = topic.Get(localKey) == FollowsTotal ? total : topic.Get(localKey);
        if (total >= 0 && (local == Unlimited || local > total))
        {
            return $"{localKey.Name} is {local}, but must not keep more than {totalKey.Name}, which is {total}.";
        }

        if (local >= 0 && topic.Get(lagKey) > local)
        {
            return $"{lagKey.Name} is {topic.Get(lagKey)}, but must not be more than {localKey.Name}, which is {local}.";
        }

        return topic.Get(RemoteLogCopyDisable) && local != total
            ? $"With remote.log.copy.disable=true, new records are only on the local disk, so {localKey.Name} must be {FollowsTotal} or equal {totalKey.Name}."
            : null;
    }
}
