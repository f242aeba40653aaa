namespace Barnabas.Broker.Backups;

/// <summary>Decides which earlier points stay when a new one is added. Pure.</summary>
internal static class PointKeeping
{
    /// <summary>Returns those of the kept points that stay.</summary>
    public static IEnumerable<KeptPoint> Remaining(PointList list, RestorePoint next, bool hasLost, long retentionMs)
    {
        foreach (KeptPoint kept in list.Kept)
        {
            bool isLastConsistent = kept.Reason == KeptFor.Consistency;
            if (isLastConsistent ? next.Flaw is not null : next.TakenAtMs - kept.KeptAtMs < retentionMs)
            {
                yield return kept;
            }

            if (isLastConsistent && hasLost && retentionMs > 0 && list.Kept.Count(other => other.Name == kept.Name) == 1)
            {
                yield return kept with { Reason = KeptFor.Loss, KeptAtMs = next.TakenAtMs };
            }
        }
    }

    /// <summary>Returns what must be kept of the point that is being replaced.</summary>
    public static IEnumerable<(KeptFor Reason, RestorePoint Point)> Added(RestorePoint last, RestorePoint next, bool hasLost, long retentionMs)
    {
        if (last.Flaw is null && next.Flaw is not null)
        {
            yield return (KeptFor.Consistency, last);
        }

        if (retentionMs == 0)
        {
            yield break;
        }

        if (hasLost)
        {
            yield return (KeptFor.Loss, last);
        }

        HashSet<Guid> deleted = [.. last.Logs.Select(static log => log.TopicId).Except(next.Cluster.Topics.Select(static topic => topic.Id))];
        if (deleted.Count > 0)
        {
            yield return (KeptFor.Deletion, last with
            {
                Cluster = last.Cluster with { Topics = [.. last.Cluster.Topics.Where(topic => deleted.Contains(topic.Id))], Acls = [] },
                Logs = [.. last.Logs.Where(log => deleted.Contains(log.TopicId))],
            });
        }
    }
}
