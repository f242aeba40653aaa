using Barnabas.Broker.Backups;

namespace Barnabas.Cli.Restoring.Backups;

/// <summary>What the running brokers have told a client. Immutable.</summary>
internal sealed record LiveCluster(string? Id, IReadOnlyList<LiveTopic> Topics)
{
    /// <summary>Returns a sentence for each topic or partition that has more than the point, unless it is excluded.</summary>
    public IEnumerable<string> BeyondOf(RestorePoint point)
    {
        HashSet<Guid> known = [.. point.Cluster.Topics.Select(static topic => topic.Id)];
        var copies = point.Logs.ToDictionary(static log => log.Key, static log => log.Copy);
        foreach (LiveTopic topic in Topics.Where(static one => SavedTopics.CanSave(one.Name)).ExceptBy(point.Excluded, static one => one.Id))
        {
            if (!known.Contains(topic.Id))
            {
                yield return $"The restore point lacks the topic {topic.Name}.";
                continue;
            }

            foreach (var (index, end) in topic.Ends.Index())
            {
                LogCopy? copy = copies.GetValueOrDefault((topic.Id, index));
                if (end is null)
                {
                    yield return $"{topic.Name}-{index} has no leader that responds, so its records cannot be compared.";
                }
                else if (copy is null)
                {
                    yield return $"The restore point lacks the partition {topic.Name}-{index}.";
                }
                else if (copy.End < end)
                {
                    yield return $"{topic.Name}-{index} has the offsets {new Hole(copy.End, end.Value)}, which the restore point lacks.";
                }
            }
        }
    }
}

/// <summary><paramref name="Ends"/> has the high watermark of each partition, or null if no leader has given it.</summary>
internal sealed record LiveTopic(string Name, Guid Id, IReadOnlyList<long?> Ends);
