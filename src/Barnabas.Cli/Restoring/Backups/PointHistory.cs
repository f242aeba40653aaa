using Barnabas.Broker.Backups;
using Barnabas.Storage.Tiering.Claims;
using Barnabas.Storage.Tiering.Stores;

namespace Barnabas.Cli.Restoring.Backups;

/// <summary>The restore points of a backup, as one reading of its list names them. It only reads the store. Immutable.</summary>
internal sealed class PointHistory(BackupStore backup, PointList list, CancellationToken cancellation)
{
    /// <summary>The time that selects the oldest point.</summary>
    public const long Start = long.MinValue;

    public BackupStore Backup => backup;

    public PointList List => list;

    /// <summary>The oldest first. A point may be listed once for each reason, and round 0 has saved nothing.</summary>
    public IEnumerable<KeptPoint> Whole =>
        from point in list.Points
        where point is { IsWhole: true, Round: > 0 }
        group point by point.Round into same
        select same.MaxBy(static point => point.Grade);

    /// <summary>Returns null if the backup has no points.</summary>
    public static async Task<PointHistory?> ReadAsync(BackupStore backup, CancellationToken cancellation) =>
        await backup.ReadAsync(PointList.Name, BackupJson.Default.PointList, cancellation).ConfigureAwait(false) is { } list
            ? new PointHistory(backup, list, cancellation)
            : null;

    /// <summary>Without an id, reads the backup of the store's owner.</summary>
    /// <exception cref="RestoreException">There is no such backup, or it has no points.</exception>
    public static async Task<PointHistory> RequireAsync(IObjectStore store, Guid? id, CancellationToken cancellation)
    {
        id ??= (await StoreClaims.ReadAsync(store, cancellation).ConfigureAwait(false))?.Owner.MetadataTopicId
            ?? throw new RestoreException($"No cluster owns {store.Location}. Check the bucket and the prefix, or add --from.");
        return await ReadAsync(new BackupStore(store, id.Value), cancellation).ConfigureAwait(false)
            ?? throw new RestoreException(RestoreWarnings.NoPoints);
    }

    /// <summary>Returns the newest consistent point at or before a time, among the whole points and some others.</summary>
    /// <exception cref="RestoreException">The time is outside the history.</exception>
    public KeptPoint At(long timeMs, params IEnumerable<KeptPoint> others)
    {
        KeptPoint[] usable = [.. Whole.Concat(others).Where(static point => point.IsUsable).OrderBy(static point => point.Round)];
        if (usable.Length == 0)
        {
            throw new RestoreException("The backup has no consistent restore point. See barnabas restore --list, and choose with --point.");
        }

        return timeMs == Start ? usable[0] : usable.LastOrDefault(point => point.TimeMs <= timeMs) ?? throw new RestoreException(
            $"The backup has no consistent restore point at or before {RestoreWords.Time(timeMs)}. {RangeOf(usable[0], usable[^1])}");
    }

    /// <exception cref="RestoreException">No point is consistent.</exception>
    public string DescribeRange() => RangeOf(At(Start), At(long.MaxValue));

    public async Task<RestorePoint> ReadAsync(KeptPoint point) => point.Round == list.Latest.Round
        ? list.Latest
        : await new PackStore(backup, list.Series, cancellation).ReadPointAsync(point).ConfigureAwait(false);

    /// <summary>Returns the deleted and excluded topics, each with its last point. An unreadable point is only reported.</summary>
    public async Task<List<(SavedTopic Topic, KeptPoint Point)>> ReadEndedTopicsAsync(Action<string> onUnreadable)
    {
        List<(SavedTopic, KeptPoint)> ended = [];

        // The metadata is saved sooner than the next point.
        var saved = await backup.ReadIfIntactAsync(BackupStore.Cluster, BackupJson.Default.ClusterBackup, cancellation).ConfigureAwait(false);
        ClusterBackup newest = saved?.MetadataOffset > list.Latest.Cluster.MetadataOffset ? saved : list.Latest.Cluster;
        Guid[] justDeleted = [.. list.Latest.Logs.Select(static log => log.TopicId).Except(newest.Topics.Select(static topic => topic.Id))];
        foreach (KeptPoint kept in list.Kept.Append(list.Points.Last() with { Topics = justDeleted }).Where(static one => one.Topics.Count > 0))
        {
            try
            {
                RestorePoint point = await ReadAsync(kept).ConfigureAwait(false);
                ended.AddRange(point.Cluster.Topics.IntersectBy(kept.Topics, static topic => topic.Id).Select(topic => (topic, kept)));
            }
            catch (ObjectStoreException failure) when (failure.Fault == StoreFault.Unreadable)
            {
                onUnreadable(failure.Message);
            }
        }

        return ended;
    }

    private static string RangeOf(KeptPoint first, KeptPoint last) =>
        $"The history reaches from {RestoreWords.At(first.TimeMs)} to {RestoreWords.At(last.TimeMs)}. See barnabas restore --list.";
}
