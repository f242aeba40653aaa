using Barnabas.Broker.Backups;
using Barnabas.Broker.Tests.Embedding;
using Barnabas.Broker.Tests.Tiering;

namespace Barnabas.Broker.Tests.Backups;

/// <summary>A <see cref="TieredSite"/> that makes restore points.</summary>
internal static class SavingSite
{
    public static async Task<TieredSite> StartAsync(int brokers = 1, params string[] settings)
    {
        string[] all = [.. settings, "barnabas.remote.storage.backup.records=true", "barnabas.remote.storage.backup.interval.ms=50"];
        TieredSite site = await TieredSite.StartAsync(brokers, settings: all);
        await site.UntilPointAsync(static _ => true);
        return site;
    }

    public static string? ListKey(this TieredSite site) =>
        site.Store.Keys.SingleOrDefault(static key => key.EndsWith(PointList.Name, StringComparison.Ordinal));

    /// <summary>Waits for a list that meets a condition, and whose latest point is consistent.</summary>
    public static async Task<PointList> UntilPointAsync(this TieredSite site, Func<PointList, bool> isReached)
    {
        PointList? list = null;
        await QuorumSite.UntilAsync(() =>
        {
            list = site.ListKey() is { } key && site.Store[key] is { } json ? BackupJson.Parse(json, BackupJson.Default.PointList) : null;
            return list is { Latest.Flaw: null } && isReached(list);
        });
        return list!;
    }

    /// <summary>What the latest point has of a topic's first partition.</summary>
    public static LogCopy? CopyOf(this PointList list, string topic) => list.Latest.Logs
        .FirstOrDefault(log => list.Latest.Cluster.Topics.Any(one => one.Id == log.TopicId && one.Name == topic))?.Copy;

    /// <summary>Lets no round count until the store is healed.</summary>
    public static void FailRounds(this TieredSite site) => site.Store.Outcome =
        static (_, key) => key.EndsWith(PointList.Name, StringComparison.Ordinal) ? StoreOutcome.Fail : StoreOutcome.Succeed;
}
