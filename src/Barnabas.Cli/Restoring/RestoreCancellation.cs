using Barnabas.Cli.Restoring.Backups;
using Barnabas.Tools.Running;

namespace Barnabas.Cli.Restoring;

/// <summary>
/// <c>barnabas undo --cancel</c>: ends the restore that holds or fills a topic, if that loses nothing. Used once.
/// </summary>
internal sealed class RestoreCancellation(RestoreSite site, Confirmation confirmation)
{
    private string Name => site.Name;

    public async Task RunAsync()
    {
        TopicState present = await site.Present.ReadAsync().ConfigureAwait(false)
            ?? throw new ToolException(
                $"The cluster has no topic {Name}. If a restore has deleted it, run the command without --cancel.");
        if (present.Mark is not { } mark)
        {
            site.Run.Results.Tell($"No restore holds {Name}, so there is nothing to cancel.");
            return;
        }

        RestoredRanges? saved = mark.IsHold ? null : await RequireOnlyCopyAsync(mark, present).ConfigureAwait(false);
        string effect = saved is null ? $"lets {Name} take records again" : $"deletes the incomplete {Name}, whose records stay in the backup";
        if (site.Request.IsDryRun)
        {
            site.Run.Results.Tell($"Cancelling the restore {effect}.", "This was a dry run, so nothing has changed.");
            return;
        }

        await confirmation.RequireAsync(site.Run, $"cancels the restore, and {effect}").ConfigureAwait(false);
        var hold = new TopicHold(site, present, mark);
        long[] ends = await hold.TakeAsync().ConfigureAwait(false);
        if (saved is null)
        {
            await hold.ReleaseAsync().ConfigureAwait(false);
            site.Run.Results.Tell($"The restore is cancelled, and {Name} takes records again. Nothing has come back from the backup.");
            return;
        }

        if (ends.Index().Any(end => end.Item > saved.EndOf(end.Index)))
        {
            throw Refusal("It has records that the backup lacks.");
        }

        await hold.DeleteAsync().ConfigureAwait(false);
        site.Run.Results.Tell($"The restore is cancelled, and the incomplete {Name} is deleted.");
    }

    /// <summary>
    /// Returns what the backup has of a topic that is being filled, if the cluster was without that topic before.
    /// </summary>
    private async Task<RestoredRanges> RequireOnlyCopyAsync(RestoreMark mark, TopicState present)
    {
        PointHistory points = await site.PointsAsync().ConfigureAwait(false);
        TopicChain chain = await TopicUndo.ChainOfAsync(site, points, mark, replacedId: null).ConfigureAwait(false);
        if (chain.Parts.Any(part => part.Topic.Name == Name && RestoreMark.Of(part.Topic) is { IsHold: true }))
        {
            throw Refusal(
                "The restore has already deleted the topic that it replaces, so the cluster would be left without those records.");
        }

        bool hasMore = chain.Ranges.Partitions.Any(saved =>
            present.Copies.GetValueOrDefault(saved.Partition) is not { } live || live.Start < Math.Min(saved.Start, live.End));
        return hasMore || chain.Damage.Any() ? throw Refusal("It may have records that the backup no longer has.") : chain.Ranges;
    }

    private ToolException Refusal(string reason) =>
        new($"{Name} was not deleted. {reason} Run the command without --cancel to finish the restore.");
}
