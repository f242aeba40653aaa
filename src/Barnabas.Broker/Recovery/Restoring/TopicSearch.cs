using Barnabas.Broker.Backups;
using Barnabas.Storage.Tiering.Stores;

namespace Barnabas.Broker.Restoring;

/// <summary>Finds the point from which a topic comes back. Several topics may have had its name. Used once.</summary>
internal sealed class TopicSearch(BackupStore backup, RestoreRequest request, string name, CancellationToken cancellation)
{
    private readonly List<string> _unreadable = [];

    /// <summary>
    /// Prefers a deleted topic to the present one, which a client may have created since. Among several deleted ones the operator
    /// chooses, because the last may be such a topic too, or an unfinished copy.
    /// </summary>
    /// <exception cref="RestoreException">The backup has no such topic, or several.</exception>
    /// <remarks>The live id is that of the cluster's present topic; empty if it has none, and null if it was not asked.</remarks>
    public async Task<(ChosenPoint Chosen, IReadOnlyList<string> Others)> FindAsync(Guid? liveId)
    {
        PointList list = await backup.ReadAsync(PointList.Name, BackupJson.Default.PointList, cancellation).ConfigureAwait(false)
            ?? throw new RestoreException(RestoreWarnings.NoPoints);
        List<Found> found = await ReadPointsAsync(list).ConfigureAwait(false);
        Found? chosen = request.Point is { } wish
            ? found.Find(one => wish == $"{one.Point.Round}" || (wish == ChosenPoint.Latest && one.Reason is null))
            : Choose(found, liveId ?? await SavedIdAsync(list).ConfigureAwait(false));
        if (chosen is null)
        {
            string reason = $"{(request.Point is null ? "The backup" : $"Point {request.Point}")} has no records of a topic {name}. "
                + "It is internal or excluded, did not exist at any point, or was deleted too long ago or before a restore (see --from).";
            throw new RestoreException([reason, .. _unreadable]);
        }

        // After a loss, later segments have the history that the operator does not want.
        bool takesAll = chosen.Point.Flaw is not null && chosen.Reason != KeptFor.Loss;
        var others = found.Where(other => other.Point.Round != chosen.Point.Round).Select(Describe).Distinct();
        return (new ChosenPoint(list, chosen.Point, takesAll), [.. others, .. _unreadable]);
    }

    private static string Describe(Found found)
    {
        string offsets = RestoreWords.Count(found.Point.Logs.Sum(static log => log.Copy.End - log.Copy.Start), "offset");
        return $"--point {found.Point.Round} has a topic of that name with {offsets}, as of {RestoreWords.Time(found.Point.TakenAtMs)}.";
    }

    private Found? Choose(List<Found> found, Guid liveId)
    {
        if (_unreadable.Count > 0 && !request.AcceptsLoss)
        {
            throw new RestoreException([.. _unreadable, $"It may have {name}. To do without it, add --accept-loss, or choose a --point."]);
        }

        Found[] deleted = [.. found.Where(one => one.TopicId != liveId).DistinctBy(static one => one.TopicId)];
        return deleted.Length > 1
            ? throw new RestoreException([$"Several topics named {name} have been deleted. Choose one:", .. deleted.Select(Describe)])
            : deleted.Concat(found).FirstOrDefault();
    }

    /// <summary>The metadata is saved sooner than the next point.</summary>
    private async Task<Guid> SavedIdAsync(PointList list)
    {
        var cluster = await backup.ReadIfIntactAsync(BackupStore.Cluster, BackupJson.Default.ClusterBackup, cancellation).ConfigureAwait(false);
        return (cluster ?? list.Latest.Cluster).Topics.FirstOrDefault(topic => topic.Name == name)?.Id ?? Guid.Empty;
    }

    /// <summary>Returns those that have records of the topic, the newest first.</summary>
    private async Task<List<Found>> ReadPointsAsync(PointList list)
    {
        var packs = new PackStore(backup, list.Series, cancellation);
        List<Found> points = [new Found(Only(list.Latest), Reason: null)];
        foreach (KeptPoint kept in list.Kept)
        {
            try
            {
                points.Add(new Found(Only(await packs.ReadPointAsync(kept).ConfigureAwait(false)), kept.Reason));
            }
            catch (ObjectStoreException failure) when (failure.Fault == StoreFault.Unreadable)
            {
                _unreadable.Add(failure.Message);
            }
        }

        return [.. points.Where(static one => one.Point.Logs.Count > 0).OrderByDescending(static one => one.Point.Round)];
    }

    private RestorePoint Only(RestorePoint point)
    {
        SavedTopic[] topics = [.. point.Cluster.Topics.Where(topic => topic.Name == name && !SavedTopics.HasState(name))];
        SavedLog[] logs = [.. point.Logs.Where(log => topics is [var topic] && log.TopicId == topic.Id)];
        return point with { Cluster = point.Cluster with { Topics = topics }, Logs = logs };
    }

    /// <summary>The latest point has no <paramref name="Reason"/>.</summary>
    private sealed record Found(RestorePoint Point, KeptFor? Reason)
    {
        public Guid TopicId => Point.Logs[0].TopicId;
    }
}
