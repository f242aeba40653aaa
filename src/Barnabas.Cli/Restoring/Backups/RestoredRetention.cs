using System.Collections.Immutable;
using System.Globalization;
using Barnabas.Broker.Backups;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Configuration.Definitions;
using Barnabas.Metadata.Rules;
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

        // Dynamic settings are restored, and take precedence over the file.
        BrokerConfiguration restored = node.WithDynamic(cluster.BrokerSettings, ImmutableDictionary<string, string>.Empty);
        var present = SavedRetention.Of(restored.TopicDefaults.Log);
        Dictionary<string, string> oldValues = ValuesOf(old, fallback: present);
        Dictionary<string, string> newValues = ValuesOf(present, fallback: present);
        string? firstTopic = null;
        List<string> lines = [];
        foreach (SavedTopic topic in cluster.Topics.Where(topic => RestorePlanner.IsTiered(topic) || IsPacked(topic)))
        {
            foreach (string key in NeededKeys(topic, oldValues, newValues))
            {
                firstTopic ??= topic.Name;
                lines.Add($"'{Retention.BrokerKeyOf(key)}={oldValues[key]}'");
            }
        }

        return firstTopic is null
            ? null
            : $"This broker has a shorter retention than the old cluster, and would delete records of {firstTopic} from the store. "
                + $"Add {string.Join(" and ", lines.Distinct())} to each broker's configuration.";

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

    /// <summary>The keys that need their old default, so that the topic keeps as much as before.</summary>
    private static List<string> NeededKeys(SavedTopic topic, Dictionary<string, string> old, Dictionary<string, string> now)
    {
        List<string> needed = [.. old.Keys];
        Retention before = WithOldDefaults(needed);
        foreach (string key in old.Keys)
        {
            if (!WithOldDefaults(needed.Except([key])).KeepsLessThan(before))
            {
                needed.Remove(key);
            }
        }

        return needed;

        Retention WithOldDefaults(IEnumerable<string> keys) =>
            Retention.Of(key => topic.Settings.GetValueOrDefault(key) ?? (keys.Contains(key) ? old : now).GetValueOrDefault(key));
    }

    /// <summary>The defaults by the topics' keys. What an earlier release has not saved is taken to be unchanged.</summary>
    private static Dictionary<string, string> ValuesOf(SavedRetention saved, SavedRetention fallback) => new()
    {
        [Retention.Policy] = (saved.Compacts ?? fallback.Compacts, saved.Deletes) switch
        {
            (true, true) => "compact,delete",
            (true, false) => "compact",
            (_, true) => "delete",
            _ => "",
        },
        [Retention.Time] = saved.Ms.ToString(CultureInfo.InvariantCulture),
        [Retention.Size] = saved.Bytes.ToString(CultureInfo.InvariantCulture),
        [Retention.CompactionLag] = $"{saved.CompactionLagMs ?? fallback.CompactionLagMs}",
        [Retention.TombstoneTime] = $"{saved.TombstonesMs ?? fallback.TombstonesMs}",
        [Retention.LateRecords] = (saved.KeepsLateRecords ?? fallback.KeepsLateRecords) == true ? "true" : "false",
    };
}
