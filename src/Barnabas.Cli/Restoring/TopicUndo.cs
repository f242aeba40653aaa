using Barnabas.Broker.Backups;
using Barnabas.Cli.Restoring.Backups;
using Barnabas.Protocol.Diagnostics;
using Barnabas.Protocol.Records;
using Barnabas.Storage.Tiering.Stores;
using Barnabas.Tools.Running;

namespace Barnabas.Cli.Restoring;

/// <summary>Reads a topic's history for the <see cref="UndoPlanner"/>, and previews and undoes the chosen loss. Used once.</summary>
internal sealed class TopicUndo(RestoreSite site, LossChoice choice)
{
    private Invocation Run => site.Run;

    private string Name => site.Name;

    /// <summary>Reads what a mark names. The topic that it is on may have another name than its source.</summary>
    public static async Task<TopicChain> ChainOfAsync(RestoreSite site, PointHistory points, RestoreMark mark, Guid? replacedId)
    {
        CancellationToken cancellation = site.Run.Cancellation;
        string source = await TopicHistory.NameOfAsync(points, mark.Source).ConfigureAwait(false)
            ?? throw new ToolException(TopicChain.NoSource(site.Name));
        if (mark.Point is { } round)
        {
            RestoreRequest request = site.Request with { Point = $"{round}" };
            TopicCopy copy = await TopicCopy.FindAsync(site.Segments, request, source, liveId: null, cancellation)
                .ConfigureAwait(false);
            return copy.Topic.Id == mark.Source ? new TopicChain([copy]) : throw new ToolException(TopicChain.NoSource(site.Name));
        }

        TopicChain chain = await TopicChain.JoinAsync(site.Segments, points, source, mark, replacedId, cancellation)
            .ConfigureAwait(false);
        return source == site.Name ? chain : new TopicChain([chain.First]);
    }

    public async Task RunAsync()
    {
        // The cluster comes first, so that the backup has the last point of any topic that a restore has deleted.
        TopicState? present = await site.Present.ReadAsync().ConfigureAwait(false);
        PointHistory points = await site.PointsAsync().ConfigureAwait(false);
        string owner = points.List.Latest.Cluster.ClusterId;
        if (owner != site.ClusterId && present?.Mark is null && site.Request.From is null)
        {
            throw new ToolException(
                $"{site.Segments.Store.Location} has the backup of cluster {owner}, not of {site.ClusterId}.");
        }

        TopicHistory history = await site.HistoryAsync(points, present).ConfigureAwait(false);
        if (history.Unreadable.Count > 0 && !site.Request.AcceptsLoss)
        {
            throw new ToolException(
                [.. history.Unreadable, $"An unreadable restore point may contain {Name}. To ignore it, add --accept-loss."]);
        }

        if (present?.Mark is { } mark)
        {
            string state = mark.IsHold ? "refuses producers, but has all its records" : "is incomplete, and refuses producers";
            await FinishAsync(history, mark, present, $"{Name} {state}.").ConfigureAwait(false);
            return;
        }

        var lineage = new TopicLineage(history.States, present);
        if (lineage.Unfinished is { } held)
        {
            await FinishAsync(history, held.Mark!.ForFilling, present, $"It has deleted {Name}, after the backup had saved all records.")
                .ConfigureAwait(false);
            return;
        }

        List<Loss> losses = new UndoPlanner(Name, site.ClusterId, lineage, await DeletionsOfAsync(history, lineage).ConfigureAwait(false)).List();
        if (lineage.Omitted > 0)
        {
            Run.Context.Error.WriteLine($"Only the last {TopicLineage.MaxDeleted} deleted topics named {Name} were examined. "
                + $"barnabas restore --list also shows the {lineage.Omitted} before them.");
        }

        if (losses is [] && choice.Point is null)
        {
            TellNothing(history, present);
            return;
        }

        Loss loss = await choice.ChooseAsync(losses).ConfigureAwait(false);
        Run.Results.Tell(loss.Findings);
        Task undoing = loss.Action == UndoAction.SetLimits
            ? SetLimitsAsync(history, loss.Mark, present!)
            : RestoreAsync(history, loss.Mark, present);
        await undoing.ConfigureAwait(false);
    }

    private async Task<List<Deletion>> DeletionsOfAsync(TopicHistory history, TopicLineage lineage)
    {
        List<Deletion> all = [];
        foreach (TopicState last in lineage.Topics.Where(last => !lineage.IsFollower(last.Topic.Id)))
        {
            try
            {
                TopicState[] states = lineage.StatesOf(last.Topic.Id);
                all.AddRange(await DeletedRecords.ReadAsync(site.Segments, history, states, Run.Cancellation).ConfigureAwait(false));
            }
            catch (Exception damage) when (last != lineage.Present
                && damage is InvalidRecordsException or RestoreException or ObjectStoreException { Fault: StoreFault.Unreadable })
            {
                // The last point of that topic may still be whole.
                Run.Context.Error.WriteLine($"Whether a deleted topic {Name} had lost records before its deletion is unknown. {damage.Message}");
            }
        }

        return all;
    }

    private Task FinishAsync(TopicHistory history, RestoreMark mark, TopicState? present, string state)
    {
        if (choice.Point is { } point && point != mark.Since && history.Of(mark.Source).States.All(own => own.Kept.Round != point))
        {
            throw new ToolException($"The restore of another loss was interrupted, or is still running. {RestoreText.Remedy(Name)}");
        }

        Run.Results.Tell($"A restore was interrupted, or is still running. {state}");
        if (mark is { Since: null, Point: null })
        {
            Run.Results.Tell("An earlier release began that restore, and did not record its time. So all saved records come back.");
        }

        return RestoreAsync(history, mark, present);
    }

    private async Task RestoreAsync(TopicHistory history, RestoreMark mark, TopicState? present)
    {
        Guid? replacedId = present is { IsIncomplete: false } ? present.Topic.Id : null;
        TopicChain chain = await ChainOfAsync(site, history.Points, mark, replacedId).ConfigureAwait(false);
        TopicCopy first = chain.First;
        SavedRetention? defaults = history.Points.List.Latest.Cluster.DefaultRetention;
        long round = first.Point.Round;
        TopicHistory source = first.Joined
            ?? await TopicHistory.ReadAsync(history.Points, first.Topic.Name, round, round, Run.Cancellation).ConfigureAwait(false);
        var earlier = new EarlierLimits(replacedId == mark.Source ? [.. source.States, present!] : source.States, defaults);

        RecoveryPreview.Show(Run, chain, present, site.Request.IsDryRun);
        Run.Results.Tell(
            $"The backup has about {Wording.Size(chain.Parts.Sum(static part => part.Bytes))} to copy.",
            $"Afterwards {Name} {earlier.Retention}, except that a limit stays lifted if it would delete restored records.");
        TopicGroups groups = await chain.ReadGroupsAsync().ConfigureAwait(false);
        if (site.Request.IsDryRun)
        {
            RecoveryPreview.EndDryRun(Run, groups);
            return;
        }

        await Run.Results.FlushAsync(Run.Cancellation).ConfigureAwait(false);
        await new TopicRecovery(site, mark, choice.Confirmation) { Earlier = earlier, Policy = earlier.Policy }.RunAsync(chain, groups, present)
            .ConfigureAwait(false);
    }

    private async Task SetLimitsAsync(TopicHistory history, RestoreMark mark, TopicState present)
    {
        TopicState[] states = [.. history.Of(mark.Source).States.Where(state => state.Kept.Round >= mark.Since), present];
        var earlier = new EarlierLimits(states, history.Points.List.Latest.Cluster.DefaultRetention);
        Run.Results.Tell(
            [.. LatestGaps(history, present), $"That has deleted no saved records yet. Afterwards {Name} {earlier.Retention}."]);
        if (site.Request.IsDryRun)
        {
            Run.Results.Tell("This was a dry run, so nothing has changed.");
            return;
        }

        await choice.Confirmation.RequireAsync(Run, $"puts the earlier limits of {Name} back").ConfigureAwait(false);
        var hold = new TopicHold(site, present, mark);
        await hold.RequireUnchangedAsync().ConfigureAwait(false);
        await site.Present.AlterAsync(earlier.All, Run.Cancellation, hold.AsSeen).ConfigureAwait(false);
        Run.Results.Tell($"{Name} {earlier.Retention}, as before.");

        // Retention may have run while the question waited.
        TopicState? now = await site.Present.ReadOffsetsAsync().ConfigureAwait(false);
        if (now is not null && now.Copies.Any(one => one.Value.Start > present.Copies.GetValueOrDefault(one.Key)?.Start))
        {
            Run.Results.Tell($"{Name} has lost records meanwhile. To see which come back, run barnabas undo {Name} again.");
        }
    }

    /// <summary>Names the records that were deleted after the last point, and before the next could save them.</summary>
    private IEnumerable<string> LatestGaps(TopicHistory history, TopicState present) =>
        history.Of(present.Topic.Id).States is [.., { IsIncomplete: false } last]
            ? RestoreText.GapsOf(Name, RestoredRanges.Of(last).ExtendedTo(present))
            : [];

    private void TellNothing(TopicHistory history, TopicState? present)
    {
        if (present is null)
        {
            throw new ToolException(
                $"The cluster has no topic {Name}, and the backup has no deleted one. See barnabas restore --list. "
                + "For the offsets of a group, use --group. For a subject, use --subject.");
        }

        if (history.States is [])
        {
            throw new ToolException(
                $"No restore point has {Name}. The topic is new or internal, or is excluded from the backup.");
        }

        Run.Results.Tell(LatestGaps(history, present));
        Run.Results.Tell(
            $"There is nothing to undo: {Name} has no lowered limit, and lacks no saved records that its retention would have kept.",
            $"For wrong values, add --since TIME. For expired records, use barnabas restore --topic {Name} --since TIME.",
            "For a wrong reset of a group's offsets, use --group. For a deleted subject of the schema registry, use --subject.");
    }
}
