using Barnabas.Broker.Backups;
using Barnabas.Storage.Tiering.Catalog;

namespace Barnabas.Broker.Restoring;

/// <summary>The point that a restore brings back. Immutable.</summary>
/// <param name="List">The list that names it.</param>
/// <param name="Point">The point.</param>
/// <param name="TakesAll">Whether later segments, offsets and schemas take the place of what it has.</param>
internal sealed record ChosenPoint(PointList List, RestorePoint Point, bool TakesAll)
{
    /// <summary>The operator's name for the newest that the store has of each partition.</summary>
    public const string Latest = "latest";

    private readonly Dictionary<(Guid, int), LogCopy> _copies = Point.Logs.ToDictionary(static log => log.Key, static log => log.Copy);

    public bool IsConsistent => Point.Flaw is null && !TakesAll;

    public string Name => TakesAll ? Latest : $"{Point.Round}";

    /// <summary>Without a wish, it is the newest consistent point. Returns null if the backup has no points.</summary>
    /// <exception cref="RestoreException">There is no such point.</exception>
    public static async Task<ChosenPoint?> ReadAsync(BackupStore backup, ClusterBackup cluster, string? wish, CancellationToken cancellation)
    {
        PointList? list = await backup.ReadAsync(PointList.Name, BackupJson.Default.PointList, cancellation).ConfigureAwait(false);
        if (list is null)
        {
            return wish is null or Latest ? null : throw new RestoreException("The backup has no restore points. Leave out --point.");
        }

        // Such a cluster has stopped making points, as after a return to an earlier release.
        bool hasEnded = cluster.Version < BackupDocument.VersionWithPoints;
        if (wish == Latest || (wish is null && (hasEnded || list.ConsistentAtMs is null)))
        {
            return new ChosenPoint(list, list.Latest, TakesAll: true);
        }

        wish ??= $"{list.LastConsistent?.Round ?? list.Latest.Round}";
        if (wish == $"{list.Latest.Round}")
        {
            return new ChosenPoint(list, list.Latest, TakesAll: false);
        }

        KeptPoint kept = list.Kept.FirstOrDefault(kept => kept.Reason != KeptFor.Deletion && $"{kept.Round}" == wish)
            ?? throw new RestoreException($"The backup has no point {wish}. A dry run without --point names those that it has.");
        RestorePoint point = await new PackStore(backup, list.Series, cancellation).ReadPointAsync(kept).ConfigureAwait(false);
        return new ChosenPoint(list, point, TakesAll: false);
    }

    /// <summary>The metadata is the newest, so that no deleted topic or revoked right returns.</summary>
    public ClusterBackup NewestOf(ClusterBackup saved)
    {
        ClusterBackup ofPoint = List.Latest.Cluster;
        bool isLater = (ofPoint.WriterEpoch, ofPoint.MetadataOffset).CompareTo((saved.WriterEpoch, saved.MetadataOffset)) > 0;
        return isLater && saved.Version == ofPoint.Version ? ofPoint : saved;
    }

    /// <summary>Returns null if the partition does not come from the point.</summary>
    /// <param name="key">The partition.</param>
    /// <param name="other">The last record that the store has of it outside the packs.</param>
    public LogCopy? CopyOf((Guid TopicId, int Partition) key, SavedRecord? other)
    {
        if (!_copies.TryGetValue(key, out LogCopy? copy))
        {
            // It did not exist yet.
            return IsConsistent && !Point.Excluded.Contains(key.TopicId) ? new LogCopy(Point.Round, 0, 0, 0) : null;
        }

        bool isBehind = other is not null && (other.LeaderEpoch, other.Offset).CompareTo((copy.LastEpoch, copy.End)) >= 0;
        return TakesAll && isBehind ? null : copy;
    }

    /// <inheritdoc cref="CopyOf"/>
    public LogCopy? CopyBeside((Guid TopicId, int Partition) key, RemoteSegment? other) =>
        CopyOf(key, other is null ? null : new SavedRecord(other.EndOffset, other.LastEpoch));
}
