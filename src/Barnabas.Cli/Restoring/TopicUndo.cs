using Barnabas.Broker.Backups;
using Barnabas.Broker.Restoring;
using Barnabas.Tools.Running;

namespace Barnabas.Cli.Restoring;

/// <summary>Reads a topic's history for the <see cref="UndoPlanner"/>, and previews and runs its plan. Used once.</summary>
internal sealed class TopicUndo(RestoreSite site, Confirmation confirmation)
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

        TopicHistory history = await TopicHistory.AllAsync(points, Name, Run.Cancellation).ConfigureAwait(false);
        if (history.Unreadable.Count > 0 && !site.Request.AcceptsLoss)
        {
            throw new ToolException(
                [.. history.Unreadable, $"An unreadable restore point may contain {Name}. To ignore it, add --accept-loss."]);
        }

        UndoPlan plan = await PlanAsync(history, present).ConfigureAwait(false);
        Run.Results.Tell(plan.Findings);
        switch (plan.Action)
        {
            case UndoAction.Restore:
                await RestoreAsync(history, plan.Mark!, present).ConfigureAwait(false);
                break;
            case UndoAction.SetLimits:
                await SetLimitsAsync(history, plan.Mark!, present!).ConfigureAwait(false);
                break;
            default:
                TellNothing(history, present);
                break;
        }
    }

    private async Task<UndoPlan> PlanAsync(TopicHistory history, TopicState? present)
    {
        var planner = new UndoPlanner(Name, site.ClusterId, history.States, present);
        if (present is not { Mark: null })
        {
            return planner.Plan(isRestored: false, []);
        }

        bool isRestored = false;
        if (planner.OfDeleted is { } mark)
        {
            TopicChain chain = await ChainOfAsync(site, history.Points, mark, present.Topic.Id).ConfigureAwait(false);
            isRestored = await site.IsRestoredAsync(chain, present).ConfigureAwait(false);
        }

        var deletions = await DeletedRecords.ReadAsync(site.Segments, history.Of(present.Topic.Id), present, Run.Cancellation)
            .ConfigureAwait(false);
        return planner.Plan(isRestored, deletions);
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
            $"Afterwards {Name} {earlier.Retention}, except that a limit stays lifted if it would delete restored records.");
        TopicGroups groups = await chain.ReadGroupsAsync().ConfigureAwait(false);
        if (site.Request.IsDryRun)
        {
            RecoveryPreview.EndDryRun(Run, groups);
            return;
        }

        await new TopicRecovery(site, mark, confirmation) { Earlier = earlier, Policy = earlier.Policy }.RunAsync(chain, groups, present)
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

        await confirmation.RequireAsync(Run, $"puts the earlier limits of {Name} back").ConfigureAwait(false);
        await new TopicHold(site, present, mark).RequireUnchangedAsync().ConfigureAwait(false);
        await site.Present.AlterAsync(earlier.All, Run.Cancellation).ConfigureAwait(false);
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
                $"The cluster has no topic {Name}, and the backup has no deleted one. See barnabas restore --list.");
        }

        if (history.States is [])
        {
            throw new ToolException(
                $"No restore point has {Name}. The topic is new or internal, or is excluded from the backup.");
        }

        Run.Results.Tell(LatestGaps(history, present));
        Run.Results.Tell(
            $"There is nothing to undo: {Name} has no lowered limit, and lacks no saved records that its retention would have kept.",
            $"For wrong values, add --since TIME. For expired records, use barnabas restore --topic {Name} --since TIME.");
    }
}
