using Barnabas.Protocol.Copying;
using Barnabas.Tools.Mirroring.Clusters;
using Barnabas.Tools.Mirroring.Copying;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Mirroring.Verbs;

/// <summary>What the destination knows without its source. Immutable.</summary>
/// <param name="Topics">The selected topics that are mirrored or have been, with the progress of their partitions.</param>
/// <param name="Differences">The last comparison's result for the selected topics.</param>
internal sealed record RecordedState(List<(TopicFacts Topic, MirrorProgress?[] Partitions)> Topics, List<MirrorDifference> Differences)
{
    /// <exception cref="ToolException">Nothing is known about the selected topics.</exception>
    public static async Task<RecordedState> ReadAsync(MirrorSession session, long? maxAgeSeconds)
    {
        // A missing topic is recorded in the progress of another one, which may not be selected.
        var stored = await session.Destination.ReadProgressAsync().ConfigureAwait(false);
        HashSet<string> carriers = [.. stored.Where(pair => pair.Value.Differences.Any(IsSelected)).Select(static pair => pair.Key.Topic)];
        var cluster = await ClusterFacts.ReadAsync(session.Destination, name => session.IsSelected(name) || carriers.Contains(name)).ConfigureAwait(false);
        var state = new RecordedState([], []);
        foreach (TopicFacts topic in cluster.Topics.Values)
        {
            if (topic.SettingsError is { } error && session.IsSelected(topic.Name))
            {
                throw new ToolException(error);
            }

            if (topic is { HasEnded: false, SettingsError: null, Mirror: null or { SourceCluster: MirrorSetting.Backup } })
            {
                continue;
            }

            MirrorProgress?[] partitions = [.. topic.Partitions.Select(partition => Current(topic, stored.GetValueOrDefault(partition)))];
            state.Topics.AddRange(session.IsSelected(topic.Name) ? [(topic, partitions)] : []);
            if (!topic.HasEnded)
            {
                state.Differences.AddRange(MirrorVerdict.Of(topic.Name, partitions, session.Clock.Now.WallMs, maxAgeSeconds));
            }
        }

        if (maxAgeSeconds is not null)
        {
            // Topics may move one by one. If the source of an ended topic gets records, the run for the others records that.
            bool isMirroring = state.Topics.Exists(static one => !one.Topic.HasEnded);
            state.Differences.AddRange(
                from one in state.Topics
                where one.Topic.HasEnded
                select Ended(one.Topic.Name) with { IsAccepted = isMirroring });
        }

        state = state with { Differences = [.. state.Differences.Where(IsSelected).Distinct().Select(session.Judge)] };
        return state.Topics.Count > 0 ? state : throw new ToolException(
            [.. state.Differences.Select(static one => one.Message), $"No mirror topic of {session.Destination.Name} matches --topics."]);

        bool IsSelected(MirrorDifference difference) => difference.Topic is "" || session.IsSelected(difference.Topic);
    }

    private static MirrorDifference Ended(string topic) => new(
        DifferenceKind.Stale, topic, $"{topic} is no longer mirrored: resume with 'barnabas mirror rejoin --as-standby', or leave it out with --exclude.");

    private static MirrorProgress? Current(TopicFacts topic, MirrorProgress? stored)
    {
        MirrorProgress? progress = stored?.TopicId == topic.Id ? stored : null;
        return topic.Mirror?.SourceCluster == TopicPlan.Rejoining
            ? (progress ?? new MirrorProgress(topic.Id, 0, 0)) with { LastingHold = null, IsPaused = true, Note = TopicPlan.RejoiningReason }
            : progress;
    }
}
