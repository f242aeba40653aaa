using Barnabas.Broker.Backups;
using Barnabas.Storage.Tiering.Catalog;

namespace Barnabas.Cli.Restoring.Backups;

/// <summary>The point that a restore brings back. Immutable.</summary>
/// <param name="List">The list that names it.</param>
/// <param name="Point">The point.</param>
/// <param name="TakesAll">Whether later segments, offsets and schemas take the place of what it has.</param>
internal sealed record ChosenPoint(PointList List, RestorePoint Point, bool TakesAll)
{
    /// <summary>The operator's name for the newest that the store has of each partition.</summary>
    public const string Latest = "latest";

    private readonly Dictionary<(Guid, int), LogCopy> _copies = Point.Logs.ToDictionary(static log => log.Key, static log => log.Copy);

    /// <summary>Whether the topics and the settings go back to the point too, as they must to undo a mistake.</summary>
    public bool Rewinds { get; init; }

    /// <summary>The offsets that no point has, if the copies have been joined from several points.</summary>
    public IReadOnlyList<((Guid, int) Key, Hole Hole)> Gaps { get; init; } = [];

    public bool IsConsistent => Point.Flaw is null && !TakesAll;

    /// <summary>Whether the point is consistent, except perhaps for offline partitions.</summary>
    public bool IsUsable => Point.Grade != PointGrade.Flawed && !TakesAll;

    public string Name => TakesAll ? Latest : $"{Point.Round}";

    /// <summary>The partitions that had no leader, each with its last copy, if it has one.</summary>
    public IEnumerable<(string Name, LogCopy? Copy)> Offline =>
        from log in Point.Offline ?? []
        join topic in Point.Cluster.Topics on log.TopicId equals topic.Id
        select ($"{topic.Name}-{log.Partition}", _copies.GetValueOrDefault((log.TopicId, log.Partition)));

    /// <summary>Without a wish or a time, it is the newest consistent point. Returns null if the backup has no points.</summary>
    /// <exception cref="RestoreException">There is no such point.</exception>
    public static async Task<ChosenPoint?> ReadAsync(
        BackupStore backup, ClusterBackup cluster, string? wish, long? atMs, CancellationToken cancellation)
    {
        if (await PointHistory.ReadAsync(backup, cancellation).ConfigureAwait(false) is not { List: var list } history)
        {
            return wish is null or Latest && atMs is null
                ? null
                : throw new RestoreException("The backup has no restore points. Leave out --point and --at.");
        }

        // Such a cluster has stopped making points, as after a return to an earlier release.
        bool hasEnded = cluster.Version < BackupDocument.VersionWithPoints;
        if (wish == Latest || (wish is null && atMs is null && (hasEnded || list.LastUsable is null)))
        {
            return new ChosenPoint(list, list.Latest, TakesAll: true);
        }

        KeptPoint kept = wish is null
            ? PreferConsistent(history, history.At(atMs ?? long.MaxValue))
            : history.Whole.FirstOrDefault(point => $"{point.Round}" == wish)
                ?? throw new RestoreException($"The backup has no restore point {wish} of the whole cluster. See barnabas restore --list.");
        return new ChosenPoint(list, await history.ReadAsync(kept).ConfigureAwait(false), TakesAll: false)
        {
            Rewinds = atMs is not null || (wish is not null && kept.Reason == KeptFor.History && kept.Round < list.Latest.Round),
        };
    }

    /// <summary>ACLs, quotas and users are always the newest, so that no revoked right returns.</summary>
    public ClusterBackup MetadataOf(ClusterBackup saved)
    {
        ClusterBackup ofPoint = List.Latest.Cluster;
        bool isLater = (ofPoint.WriterEpoch, ofPoint.MetadataOffset).CompareTo((saved.WriterEpoch, saved.MetadataOffset)) > 0;
        ClusterBackup newest = isLater && saved.Version == ofPoint.Version ? ofPoint : saved;
        return !Rewinds ? newest : newest with
        {
            Brokers = Point.Cluster.Brokers,
            Topics = Point.Cluster.Topics,
            BrokerSettings = Point.Cluster.BrokerSettings,
            DefaultRetention = Point.Cluster.DefaultRetention,
            GroupSettings = Point.Cluster.GroupSettings,
        };
    }

    /// <summary>Nothing of a point is deleted while the list has it, so what was read of it until now is complete.</summary>
    /// <exception cref="RestoreException">The running cluster has dropped the point.</exception>
    public async Task RequireKeptAsync(BackupStore backup, IEnumerable<SavedTopic> topics, CancellationToken cancellation)
    {
        bool isOfHistory = Rewinds && Point.Round < List.Latest.Round;
        if (isOfHistory
            && await PointHistory.ReadAsync(backup, cancellation).ConfigureAwait(false) is { } now
            && !now.List.Kept.Any(kept => kept.Round == Point.Round && (kept.IsWhole || topics.All(topic => kept.Topics.Contains(topic.Id)))))
        {
            throw new RestoreException($"Restore point {Point.Round} has just expired. Choose another from barnabas restore --list.");
        }
    }

    /// <summary>Returns null if the partition does not come from the point.</summary>
    /// <param name="key">The partition.</param>
    /// <param name="other">The last record that the store has of it outside the packs.</param>
    public LogCopy? CopyOf((Guid TopicId, int Partition) key, SavedRecord? other)
    {
        if (!_copies.TryGetValue(key, out LogCopy? copy))
        {
            // It did not exist yet.
            bool isOffline = Point.Offline?.Contains(new OfflineLog(key.TopicId, key.Partition)) == true;
            return IsUsable && !isOffline && !Point.Excluded.Contains(key.TopicId) ? new LogCopy(Point.Round, 0, 0, 0) : null;
        }

        bool isBehind = other is not null && (other.LeaderEpoch, other.Offset).CompareTo((copy.LastEpoch, copy.End)) >= 0;
        return TakesAll && isBehind ? null : copy;
    }

    /// <inheritdoc cref="CopyOf"/>
    public LogCopy? CopyBeside((Guid TopicId, int Partition) key, RemoteSegment? other) =>
        CopyOf(key, other is null ? null : new SavedRecord(other.EndOffset, other.LastEpoch));

    /// <summary>When brokers fail one after another, a point from just before has all partitions, and is still within the bound.</summary>
    private static KeptPoint PreferConsistent(PointHistory history, KeptPoint newest) => history.Whole.LastOrDefault(
        point => point.Grade == PointGrade.Consistent
            && point.Round <= newest.Round
            && newest.TakenAtMs - point.TakenAtMs <= RestoreRules.BoundIntervals * history.List.IntervalMs,
        newest);
}
