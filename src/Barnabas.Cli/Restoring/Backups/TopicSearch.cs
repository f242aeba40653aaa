using Barnabas.Broker.Backups;
using Barnabas.Protocol.Diagnostics;
using Barnabas.Storage.Tiering.Stores;

namespace Barnabas.Cli.Restoring.Backups;

/// <summary>Finds the point from which a topic comes back. Several topics may have had its name. Used once.</summary>
internal sealed class TopicSearch(PointHistory history, RestoreRequest request, string name, CancellationToken cancellation)
{
    private readonly List<string> _unreadable = [];

    private PointList List => history.List;

    /// <summary>
    /// Prefers a deleted topic to the present one, which a client may have created since. Among several deleted ones the operator
    /// chooses, because the last may be such a topic too, or an unfinished copy.
    /// </summary>
    /// <exception cref="RestoreException">The backup has no such topic, or several.</exception>
    /// <remarks>The live id is that of the cluster's present topic; empty if it has none, and null if it was not asked.</remarks>
    public async Task<(ChosenPoint Chosen, IReadOnlyList<string> Others)> FindAsync(Guid? liveId)
    {
        // The rest of the history has only earlier states of the same topics.
        var lastOnes = List.Points.Where(point => point.Topics.Count > 0 || point.Reason != KeptFor.History || point.Round == List.Latest.Round);
        List<Found> found = await ReadAsync(lastOnes).ConfigureAwait(false);
        found.RemoveAll(one => one.Kept is { Reason: KeptFor.History, Topics: [_, ..] ended } && !ended.Contains(one.TopicId));
        string? wish = request switch
        {
            { AtMs: { } atMs } => $"{history.At(atMs, found.Select(static one => one.Kept with { Grade = one.Point.Grade })).Round}",
            { Point: ChosenPoint.Latest } => $"{List.Latest.Round}",
            _ => request.Point,
        };
        Found? chosen = wish is null
            ? Choose(found, liveId ?? await SavedIdAsync().ConfigureAwait(false))
            : (await ReadAsync(List.Points.Where(point => $"{point.Round}" == wish)).ConfigureAwait(false)).FirstOrDefault();

        // Whoever asks for a time knows that the topic has a later state.
        found.RemoveAll(other => request.AtMs is not null && other.TopicId == chosen?.TopicId && other.Point.Round == List.Latest.Round);
        string[] others = [.. found.Where(other => other.Point.Round != chosen?.Point.Round).Select(Describe).Union(_unreadable)];
        if (chosen is null)
        {
            string reason = $"{(wish is null ? "The backup" : $"Point {wish}")} has no records of a topic {name}. The topic is internal, "
                + "was excluded or did not exist then, or the restore point has expired. See barnabas restore --list. "
                + "For a topic that was deleted before the cluster was restored, add --from.";
            throw new RestoreException([reason, .. others]);
        }

        // After a loss or a mistake, later segments have the history that the operator does not want.
        bool rewinds = request.AtMs is not null || (wish is not null && chosen.Point.Round < List.Latest.Round);
        bool isNewest = chosen.Point.Round == List.Latest.Round && request.Point is null or ChosenPoint.Latest;
        bool isLast = isNewest || chosen.Kept.Topics.Contains(chosen.TopicId);
        bool takesAll = chosen.Point.Flaw is not null && isLast && request.AtMs is null && !chosen.Kept.PrecedesLoss;
        return (new ChosenPoint(List, chosen.Point, takesAll) { Rewinds = rewinds }, others);
    }

    private static string Describe(Found found)
    {
        var logs = found.Point.Logs.Where(log => log.TopicId == found.TopicId);
        string offsets = Wording.Count(logs.Sum(static log => log.Copy.End - log.Copy.Start), "offset");
        return $"Another version of the topic, with {offsets} as of {RestoreWords.Time(found.Point.TakenAtMs)}, "
            + $"can be restored with --point {found.Point.Round}.";
    }

    private Found? Choose(List<Found> found, Guid liveId)
    {
        if (_unreadable.Count > 0 && !request.AcceptsLoss)
        {
            throw new RestoreException([.. _unreadable, $"The unreadable restore point may contain {name}. "
                + "To ignore that restore point, add --accept-loss, or choose a --point."]);
        }

        Found[] deleted = [.. found.Where(one => one.TopicId != liveId).DistinctBy(static one => one.TopicId)];
        return deleted.Length > 1
            ? throw new RestoreException([$"Several topics named {name} have been deleted. Choose one:", .. deleted.Select(Describe)])
            : deleted.Concat(found).FirstOrDefault();
    }

    /// <summary>The metadata is saved sooner than the next point.</summary>
    private async Task<Guid> SavedIdAsync()
    {
        var cluster = await history.Backup.ReadIfIntactAsync(BackupStore.Cluster, BackupJson.Default.ClusterBackup, cancellation)
            .ConfigureAwait(false);
        return (cluster ?? List.Latest.Cluster).Topics.FirstOrDefault(topic => topic.Name == name)?.Id ?? Guid.Empty;
    }

    /// <summary>Returns the points that have records of the topic, the newest first.</summary>
    private async Task<List<Found>> ReadAsync(IEnumerable<KeptPoint> points)
    {
        List<Found> found = [];
        foreach (KeptPoint kept in points.OrderByDescending(static point => point.Round))
        {
            try
            {
                RestorePoint point = await history.ReadAsync(kept).ConfigureAwait(false);
                Guid? id = point.Cluster.Topics.FirstOrDefault(topic => topic.Name == name && !SavedTopics.HasPositions(name))?.Id;
                if (point.Logs.FirstOrDefault(log => log.TopicId == id) is { } first)
                {
                    found.Add(new Found(kept, Only(point, first.TopicId), first.TopicId));
                }
            }
            catch (ObjectStoreException failure) when (failure.Fault == StoreFault.Unreadable)
            {
                _unreadable.Add(failure.Message);
            }
        }

        return found;
    }

    /// <summary>Keeps the topic and the groups' offsets. Other topics that were offline do not concern them.</summary>
    public static RestorePoint Only(RestorePoint point, Guid id)
    {
        SavedTopic[] topics = [.. point.Cluster.Topics.Where(topic => topic.Id == id || SavedTopics.HasPositions(topic.Name))];
        HashSet<Guid> ids = [.. topics.Select(static topic => topic.Id)];
        return point with
        {
            Cluster = point.Cluster with { Topics = topics },
            Logs = [.. point.Logs.Where(log => ids.Contains(log.TopicId))],
            Flaw = point.Offline?.Any(log => ids.Contains(log.TopicId)) == false ? null : point.Flaw,
        };
    }

    private sealed record Found(KeptPoint Kept, RestorePoint Point, Guid TopicId);
}
