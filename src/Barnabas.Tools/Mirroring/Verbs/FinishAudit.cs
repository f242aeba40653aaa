using Barnabas.Client;
using Barnabas.Protocol.Copying;
using Barnabas.Tools.Mirroring.Clusters;
using Barnabas.Tools.Mirroring.Comparing;
using Barnabas.Tools.Mirroring.Copying;

namespace Barnabas.Tools.Mirroring.Verbs;

/// <summary>
/// Finds what clients will miss after a planned move, and words it. It asks both clusters, so a repeated command says the same as
/// one that was killed would have. Immutable.
/// </summary>
internal sealed class FinishAudit(MirrorSession session, IMirrorSource source)
{
    /// <summary>The newest offsets that a copy has deleted. Only <c>verify</c> takes the time to read all.</summary>
    private const int SampledOffsets = 100;

    /// <summary>A copy may have had a shorter retention for a while, or somebody may have deleted its records.</summary>
    public async Task<IEnumerable<string>> FindDeletedRecordsAsync(IEnumerable<TopicPlan> plans)
    {
        var copies = plans.Where(static plan => plan.Action == TopicAction.Copy).ToDictionary(static plan => plan.Name);
        TopicPartition[] partitions = [.. copies.Values.SelectMany(static plan => plan.Copy!.Partitions)];
        var here = await LogBounds.ReadAsync(session.Destination, copies.Values.Select(static plan => plan.Copy!)).ConfigureAwait(false);
        var there = await LogBounds.ReadAsync(source, copies.Values.Select(static plan => plan.Source!)).ConfigureAwait(false);
        string?[] found = new string?[partitions.Length];
        int atOnce = copies.Values.Select(static plan => plan.ChecksAtOnce).DefaultIfEmpty().Min();
        await MirrorSession.ForEachAsync([.. partitions.Index()], LookAsync, atOnce).ConfigureAwait(false);
        return found.OfType<string>();

        async Task LookAsync((int, TopicPartition) one)
        {
            var (index, partition) = one;
            TopicPlan plan = copies[partition.Topic];
            var original = new LogSide(session, source, plan.Source!, partition.Partition) { IsPinned = true };
            var comparison = new LogComparison(original, original with { Cluster = session.Destination, Topic = plan.Copy! }, plan.IsCompacted);
            long to = Math.Min(here[partition].Start, there[partition].StableEnd);
            if (await comparison.FindDeletedEarlyAsync(Math.Max(there[partition].Start, to - SampledOffsets), to).ConfigureAwait(false) is not null)
            {
                found[index] = $"The copy of {partition} starts at offset {here[partition].Start}, but the source at {there[partition].Start}. "
                    + "To have those records here, delete the copy and run the mirror again.";
            }
        }
    }

    /// <summary>Nothing fences the source, so a producer may have woken up during the switch.</summary>
    public async Task<IEnumerable<string>> FindLeftRecordsAsync(Dictionary<TopicPartition, long?> ends)
    {
        HashSet<string> names = [.. ends.Keys.Select(static partition => partition.Topic)];
        var topics = (await source.DescribeAsync().ConfigureAwait(false)).Topics.Values.Where(topic => names.Contains(topic.Name));
        var now = await source.OffsetsAsync([.. topics.SelectMany(static topic => topic.Partitions)], LogBound.End).ConfigureAwait(false);

        // Progress expires after a week. The end here is then the best that is known.
        var here = await session.Destination.OffsetsAsync([.. ends.Where(static pair => pair.Value is null).Select(static pair => pair.Key)], LogBound.End)
            .ConfigureAwait(false);
        return
            from pair in now
            let copied = ends.GetValueOrDefault(pair.Key, 0) ?? here[pair.Key].Value
            where pair.Value.Value > copied
            select $"Offsets {copied} to {pair.Value.Value - 1} of {pair.Key} were left behind in the source.";
    }

    /// <summary>Returns the number of the source's groups that have positions in these partitions, and those that differ here.</summary>
    public async Task<(int Count, IEnumerable<string> Differences)> CompareGroupsAsync(Dictionary<TopicPartition, long?> ends)
    {
        var groups = (await source.GroupsAsync(static id => id != MirrorProgress.Group).ConfigureAwait(false))
            .Where(group => group.Error is not null || group.Offsets.Keys.Any(ends.ContainsKey)).ToDictionary(static group => group.Id);
        var present = (await session.Destination.GroupsAsync(groups.ContainsKey).ConfigureAwait(false)).ToDictionary(static group => group.Id);
        return (groups.Count, groups.Values.Select(group => Compare(group, present.GetValueOrDefault(group.Id), ends)).OfType<string>());
    }

    private static string? Compare(GroupFacts group, GroupFacts? here, Dictionary<TopicPartition, long?> ends)
    {
        bool isAhead = false;
        bool isBehind = false;
        foreach (var (partition, offset) in group.Offsets.Where(pair => ends.ContainsKey(pair.Key)))
        {
            long found = here is not null && here.Offsets.TryGetValue(partition, out GroupOffset present) ? present.Offset : -1;
            isAhead |= found > offset.Offset && !offset.IsDrained;
            isBehind |= found < Math.Min(offset.Offset, ends[partition] ?? long.MaxValue);
        }

        return group.Error ?? here?.Error ?? (isAhead, isBehind) switch
        {
            (false, false) => null,
            _ when here is { HasMembers: true } => $"The group {group.Id} has members here, and other positions than in the source.",
            (true, _) => $"The group {group.Id} is further here than in the source, and was not rewound.",
            _ => $"The group {group.Id} is further in the source than here: set its offsets, or it will repeat records.",
        };
    }
}
