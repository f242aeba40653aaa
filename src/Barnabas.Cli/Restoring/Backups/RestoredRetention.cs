using System.Collections.Immutable;
using System.Globalization;
using Barnabas.Broker.Backups;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Configuration.Definitions;
using Barnabas.Protocol.Diagnostics;

namespace Barnabas.Cli.Restoring.Backups;

/// <summary>Retention runs seconds after the start, and the store then holds the only copy of the records. Pure.</summary>
internal static class RestoredRetention
{
    /// <summary>Returns null unless this node's configuration would delete restored records that the old cluster kept.</summary>
    public static string? WhyShorter(ClusterBackup cluster, BrokerConfiguration node)
    {
        if (!node.IsBroker || cluster.DefaultRetention is not { } old)
        {
            return null;
        }

        var now = SavedRetention.Of(node.TopicDefaults.Log);
        (ConfigDefinition Key, string Old, bool IsShorter)[] limits =
        [
            (ConfigTable.Topic[TopicConfigs.RetentionMs.Name], old.Ms.ToString(CultureInfo.InvariantCulture), IsLower(now.Ms, old.Ms)),
            (ConfigTable.Topic[TopicConfigs.RetentionBytes.Name], old.Bytes.ToString(CultureInfo.InvariantCulture), IsLower(now.Bytes, old.Bytes)),
            (ConfigTable.Topic[TopicConfigs.CleanupPolicy.Name], "", now.Deletes && !old.Deletes),
        ];

        // Dynamic settings are restored, and take precedence over the file.
        (string Topic, string Line)[] needed =
        [
            .. from limit in limits
               where limit.IsShorter && !cluster.BrokerSettings.ContainsKey(limit.Key.BrokerKey!)
               from topic in cluster.Topics
               where (RestorePlanner.IsTiered(topic) || IsPacked(topic)) && !topic.Settings.ContainsKey(limit.Key.Name)
               select (topic.Name, $"'{limit.Key.BrokerKey}={limit.Old}'"),
        ];
        return needed is [var first, ..]
            ? $"This broker has a shorter retention than the old cluster, and would delete records of {first.Topic} from the store. "
                + $"Add {string.Join(" and ", needed.Select(static one => one.Line).Distinct())} to each broker's configuration."
            : null;

        bool IsPacked(SavedTopic topic) => cluster.Version == BackupDocument.VersionWithPoints
            && SavedTopics.CanSave(topic.Name) && !SavedTopics.HasState(topic.Name);
    }

    /// <summary>Names the topics whose records have grown too old, as they do while a cluster is down.</summary>
    public static IEnumerable<string> Warnings(RestoreFacts facts, RestorePlan plan, BrokerConfiguration node, long nowMs)
    {
        BrokerConfiguration restored = node.WithDynamic(plan.Cluster.BrokerSettings, ImmutableDictionary<string, string>.Empty);
        var logs = plan.Logs.ToLookup(static log => log.TopicId);
        foreach (SavedTopic topic in plan.Cluster.Topics)
        {
            // A controller's file says nothing about the brokers.
            var retention = SavedRetention.Of(restored.ForTopic(topic.Settings).Log);
            bool isKnown = node.IsBroker || topic.Settings.ContainsKey(TopicConfigs.RetentionMs.Name);
            long ms = isKnown ? retention.Ms : plan.Cluster.DefaultRetention?.Ms ?? -1;
            if (!retention.Deletes || ms < 0)
            {
                continue;
            }

            // No index has the timestamps in the packs, but they are older than their point.
            bool isAllOld = facts.Point?.Point.TakenAtMs < nowMs - ms;
            long tiered = logs[topic.Id].Where(static log => log.After is not null).Sum(log => OffsetsBefore(log, nowMs - ms));
            long packed = isAllOld ? logs[topic.Id].Sum(static log => log.End - log.LocalStart) : 0;
            if (tiered + packed > 0)
            {
                string delay = $"{TieredStorageConfigs.RemoteLogManagerTaskIntervalMs.Name}=86400000"
                    + (packed > 0 ? $" and {LogsConfigs.LogInitialTaskDelayMs.Name}=86400000" : "");
                yield return $"Retention deletes {Wording.Count(tiered + packed, "offset")} of {topic.Name} right after the start. "
                    + $"To prevent that, start the brokers with {delay}, raise the topic's retention.ms, "
                    + "and then restart the brokers without those settings.";
            }
        }

        long OffsetsBefore(PlannedLog log, long timestamp) => facts.Stored[(log.TopicId, log.Partition)].Segments
            .Where(segment => segment.EndOffset >= log.Start)
            .TakeWhile(segment => segment.MaxTimestampMs < timestamp)
            .Select(segment => Math.Min(segment.EndOffset + 1, log.LocalStart) - log.Start)
            .DefaultIfEmpty()
            .Max();
    }

    private static bool IsLower(long limit, long old) => limit >= 0 && (old < 0 || limit < old);
}
