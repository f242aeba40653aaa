using Barnabas.Broker.Backups;
using Barnabas.Cli.Restoring.Backups;
using Barnabas.Client;
using Barnabas.Client.Administration.Offsets;
using Barnabas.Operations.Offsets;
using Barnabas.Tools.Groups.Verbs;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;
using static Barnabas.Cli.Restoring.Backups.RestoreWords;

namespace Barnabas.Cli.Restoring;

/// <summary><c>barnabas undo --group</c>: gives a group the offsets that it had at a restore point. Used once.</summary>
/// <param name="site">Its name is that of the group.</param>
/// <param name="confirmation">Asks after the preview.</param>
internal sealed class GroupUndo(RestoreSite site, Confirmation confirmation)
{
    private Invocation Run => site.Run;

    private string Group => site.Name;

    /// <param name="sinceMs">When the mistake was made.</param>
    /// <param name="topics">Empty for all topics of the group.</param>
    public async Task RunAsync(long sinceMs, IReadOnlyCollection<string> topics)
    {
        PointHistory points = await site.PointsAsync().ConfigureAwait(false);
        KeptPoint kept = points.At(sinceMs);
        RestorePoint point = await points.ReadAsync(kept).ConfigureAwait(false);
        string when = Time(point.TakenAtMs);
        var (saved, isQueue) = await ReadAsync(points, point).ConfigureAwait(false);
        SavedTopic[] read = [.. point.Cluster.Topics.Where(topic => saved.Contains(topic.Id) && (topics.Count == 0 || topics.Contains(topic.Name)))];
        if (read is [])
        {
            string where = topics.Count == 0 ? "" : $" in {string.Join(", ", topics)}";
            throw new ToolException($"The group {Group} had no offsets{where} at {when}. Check the names, or choose another time.");
        }

        Dictionary<TopicPartition, long> wanted = await PresentOffsetsAsync(points, read, saved).ConfigureAwait(false);
        GroupProgress now = await GroupProgress.FindAsync(Run, site.Admin, Group, static _ => { }).ConfigureAwait(false);
        var committed = now.Rows!.ToDictionary(static row => row.Partition, static row => row.Offset);
        var seek = new GroupSeek(site.Admin, new ListOffsetsOptions(), Run.Cancellation);
        SeekStep[] steps = await seek.PlanAsync([.. wanted.Keys], id => new SeekTarget(SeekTarget.Kind.Offset, wanted[id]), committed)
            .ConfigureAwait(false);

        Run.Results.Tell($"Restore point {point.Round} has the offsets of {Group} as of {when}. Records that it read later are read again.");
        Run.Results.Show(SeekText.ListingOf(steps), isWide: false);
        await Run.Results.FlushAsync(Run.Cancellation).ConfigureAwait(false);
        Run.Context.Error.WriteLines(
        [
            .. from step in steps
               where step.To != step.Wanted
               select $"{step.Partition} no longer has offset {step.Wanted}, so the group continues at {step.To}.",
            .. from row in committed
               where row.Value is not null && !wanted.ContainsKey(row.Key) && (topics.Count == 0 || topics.Contains(row.Key.Topic))
               select $"The group keeps its offset in {row.Key}, because the restore point has none for that partition.",
        ]);
        string effect = SeekText.EffectOf(steps);
        if (!site.Request.IsDryRun)
        {
            await confirmation.RequireAsync(Run, $"makes {Group} {effect}").ConfigureAwait(false);
            await seek.ApplyAsync(Group, isQueue, steps.ToDictionary(static step => step.Partition, static step => step.To))
                .ConfigureAwait(false);
        }

        Run.Report(Group, site.Request.IsDryRun ? $"would {effect}. Nothing was changed" : $"will {effect}");
    }

    /// <summary>Returns the group's offsets by the ids of their topics.</summary>
    private async Task<(ILookup<Guid, SavedOffset> Offsets, bool IsQueue)> ReadAsync(PointHistory points, RestorePoint point)
    {
        var chosen = new ChosenPoint(points.List, point, TakesAll: false);
        RestoreFacts facts = await PointSurvey.ReadOffsetsAsync(points.Backup.Id, chosen, site.Segments.Store, Run.Cancellation)
            .ConfigureAwait(false);
        if (facts.Packs!.Damage is [var damage, ..] && !site.Request.AcceptsLoss)
        {
            throw new ToolException($"{damage} The saved offsets may therefore be too old. To use them anyway, add --accept-loss.");
        }

        ILookup<Guid, SavedOffset> ofConsumers = Of(facts.Offsets);
        return ofConsumers.Count > 0 ? (ofConsumers, false) : (Of(facts.Queues), true);

        ILookup<Guid, SavedOffset> Of(IEnumerable<OffsetsBackup?> shards) => (
            from saved in shards.SelectMany(static shard => shard?.Groups ?? [])
            where saved.Group == Group
            from offset in saved.Offsets
            where offset.Offset >= 0
            select (saved.TopicId, offset)).ToLookup(static one => one.TopicId, static one => one.offset);
    }

    /// <summary>An offset means nothing in another topic of the same name, unless restores have put the same records there.</summary>
    private async Task<Dictionary<TopicPartition, long>> PresentOffsetsAsync(
        PointHistory points, SavedTopic[] topics, ILookup<Guid, SavedOffset> saved)
    {
        Dictionary<TopicPartition, long> wanted = [];
        List<string> others = [];
        foreach (SavedTopic topic in topics)
        {
            if (await FollowAsync(site with { Name = topic.Name }, points, topic.Id, [.. saved[topic.Id]]).ConfigureAwait(false) is { } offsets)
            {
                offsets.ForEach(one => wanted[new TopicPartition(topic.Name, one.Partition)] = one.Offset);
            }
            else
            {
                others.Add($"{topic.Name} has been deleted or replaced since then, so its offsets are left out.");
            }
        }

        if (wanted.Count == 0)
        {
            throw new ToolException([.. others, "Nothing was changed. To move the group by time, use barnabas groups seek."]);
        }

        Run.Context.Error.WriteLines(others);
        return wanted;
    }

    /// <summary>Takes offsets through each restore up to the present topic. Returns null if none leads there.</summary>
    private static async Task<List<SavedOffset>?> FollowAsync(RestoreSite topic, PointHistory points, Guid id, List<SavedOffset> offsets)
    {
        TopicState? present = await topic.Present.ReadOffsetsAsync().ConfigureAwait(false);
        if (present is null || present.Topic.Id == id)
        {
            return present is null ? null : offsets;
        }

        TopicHistory history = await topic.HistoryAsync(points, present).ConfigureAwait(false);
        var lineage = new TopicLineage(history.States, present);
        while (lineage.SuccessorOf(id) is var (successor, origin) && lineage.RestoredStateOf(origin) is { } restored)
        {
            if (origin.Source == id)
            {
                // Producers have used the offsets beyond the restored records again.
                RestoredRanges ranges = RestoredRanges.Of(restored);
                offsets = offsets.ConvertAll(one => one with { Offset = Math.Min(one.Offset, ranges.EndOf(one.Partition)) });
            }
            else
            {
                TopicChain chain = await TopicUndo.ChainOfAsync(topic, history.Points, origin, replacedId: null).ConfigureAwait(false);
                int part = chain.Parts.TakeWhile(one => one.Topic.Id != id).Count();
                if (part == chain.Parts.Count)
                {
                    return null;
                }

                offsets = offsets.ConvertAll(one => one with { Offset = one.Offset + chain.ShiftOf(part, one.Partition) });
            }

            id = successor.Topic.Id;
        }

        return id == present.Topic.Id ? offsets : null;
    }
}
