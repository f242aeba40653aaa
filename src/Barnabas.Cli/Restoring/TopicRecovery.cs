using System.CommandLine;
using Barnabas.Cli.Restoring.Backups;
using Barnabas.Client.Administration.Configs;
using Barnabas.Client.Copying;
using Barnabas.Metadata.Rules;
using Barnabas.Storage.Tiering.Stores;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;
using static Barnabas.Cli.Restoring.Backups.RestoreWords;
using static Barnabas.Protocol.Diagnostics.Wording;

namespace Barnabas.Cli.Restoring;

/// <summary>
/// The operation behind <c>restore --topic</c> and <c>undo</c>, after the preview: it asks, replaces the cluster's topic if there is
/// one, fills the new topic, and reports the result. Used once.
/// </summary>
internal sealed class TopicRecovery(RestoreSite site, RestoreMark mark, Confirmation confirmation)
{
    /// <summary>Beyond the next check of retention, so that the operator can read the output.</summary>
    private const long MarginMs = 5 * 60_000;

    /// <summary>The brokers let a burst of ten seconds pass, and some producers give up after 30.</summary>
    private const int MaxThrottledSeconds = 30;

    /// <summary>
    /// Null for <c>restore</c>, which asks only before a deletion, and leaves the limits lifted. Otherwise the limits that are put back.
    /// </summary>
    public EarlierLimits? Earlier { get; init; }

    /// <summary>For <c>restore</c>: marks the limits that stay lifted.</summary>
    public IReadOnlyCollection<ConfigAlteration> Lifted { get; init; } = [];

    /// <summary>The cleanup policy of the restored topic; null for the brokers' default.</summary>
    public required string? Policy { get; init; }

    private string Name => site.Name;

    private Presenter Results => site.Run.Results;

    public static Option<bool> ThrottlingFlag() =>
        Flags.Switch("--accept-throttling", "Continues although your quota slows down the copy, during which the topic refuses producers.");

    public static ToolException Occupied(string name) => new(
        $"The cluster has a topic {name}, and a restore never overwrites a topic. Choose another name with --as. If {name} was deleted "
        + $"by mistake and created again, barnabas undo {name} --config FILE brings back the old records, and keeps the new ones.");

    /// <param name="chain">As it was previewed.</param>
    /// <param name="groups">Those of the chain.</param>
    /// <param name="present">The cluster's topic, which is replaced, or continued if it is being filled.</param>
    public async Task RunAsync(TopicChain chain, TopicGroups groups, TopicState? present)
    {
        await CheckAsync(chain, stopsProducers: present?.Mark is null && chain.First.Topic.Name == Name).ConfigureAwait(false);
        await RestorePermissions.RequireForTopicAsync(site, chain.Ranges, isBegun: present is { IsIncomplete: true }).ConfigureAwait(false);
        if (present is { IsIncomplete: true })
        {
            await confirmation.RequireAsync(site.Run, $"copies the remaining records into {Name}").ConfigureAwait(false);
            await FillAsync(new TopicFill(site, mark, chain), present.Topic.Id, chain, groups, chain.Ranges.From(present)).ConfigureAwait(false);
            return;
        }

        int brokers = (await site.Admin.DescribeClusterAsync(null, site.Run.Cancellation).ConfigureAwait(false)).Nodes.Length;
        bool mayReplace = Earlier is not null || present is not null;
        if (present is null && mayReplace)
        {
            await confirmation.RequireAsync(site.Run, $"creates {Name} again with its saved records").ConfigureAwait(false);
        }

        Guid? id = present is null
            ? await new TopicFill(site, mark.ForFilling, chain).CreateAsync(brokers, replaced: null).ConfigureAwait(false)
            : null;
        if (id is null)
        {
            bool asks = present is not null;
            if (present is null)
            {
                present = mayReplace ? await NewcomerAsync(chain).ConfigureAwait(false) : throw Occupied(Name);
                site.Run.Context.Error.WriteLine($"A client has created {Name} again. Its records will follow the others.");
            }

            (id, chain, groups) = await ReplaceAsync(chain, groups, present, asks).ConfigureAwait(false);
        }

        await FillAsync(new TopicFill(site, mark.ForFilling, chain), id.Value, chain, groups, chain.Ranges).ConfigureAwait(false);
    }

    private async Task CheckAsync(TopicChain chain, bool stopsProducers)
    {
        if (chain.Damage.Any() && !site.Request.AcceptsLoss)
        {
            throw new ToolException("The store has lost some of the records. Put the objects back, "
                + "or add --accept-loss to restore the topic without those records.");
        }

        CopySupport support = await new CopyWriter(site.Admin.Cluster).CheckAsync(site.Run.Cancellation).ConfigureAwait(false);
        if (support.Lacking is [var broker, ..])
        {
            throw new ToolException($"Broker {broker} cannot take records at their old offsets. Upgrade that broker, "
                + "and run the command again.");
        }

        long seconds = (long)(chain.Parts.Sum(static part => part.Bytes) / support.Quota);
        if (stopsProducers && seconds > MaxThrottledSeconds && !site.Request.AcceptsThrottling)
        {
            throw new ToolException($"Nothing has changed. Under your quota, {Name} would refuse producers for up to {Count(seconds, "second")}, "
                + "so they could drop records. Ask an administrator to run the command, because no quota applies to a user with "
                + "AlterConfigs on the cluster. Or stop the producers, and add --accept-throttling.");
        }
    }

    private async Task<(Guid, TopicChain, TopicGroups)> ReplaceAsync(TopicChain chain, TopicGroups groups, TopicState present, bool asks)
    {
        var replacement = new TopicReplacement(site, mark, chain, present);
        await replacement.CheckAsync(groups).ConfigureAwait(false);
        if (asks)
        {
            await confirmation.RequireAsync(site.Run, $"deletes {Name}, and creates it again with its deleted and present records")
                .ConfigureAwait(false);
        }

        // Otherwise retention could delete the last records before a point has them.
        if (Earlier is not null && present.Topic.Id == mark.Source && Earlier.Limits != present.Limits)
        {
            await replacement.AlterAsync(Earlier.All).ConfigureAwait(false);
        }

        return await replacement.RunAsync().ConfigureAwait(false);
    }

    /// <summary>Returns the topic that has taken the name. The broker that is asked may still know the deleted one.</summary>
    private async Task<TopicState> NewcomerAsync(TopicChain chain)
    {
        long began = site.Run.Context.Time.GetTimestamp();
        while (site.Run.Context.Time.GetElapsedTime(began) < RestoreSite.Timeout)
        {
            if (await site.Present.IdAsync().ConfigureAwait(false) is { } id && chain.Parts.All(part => part.Topic.Id != id)
                && await site.Present.ReadAsync().ConfigureAwait(false) is { } topic && topic.Topic.Id == id)
            {
                return topic.Mark is null
                    ? topic
                    : throw new ToolException($"Another command is restoring {Name}. "
                        + $"When it has ended, check the result with barnabas undo {Name} --dry-run.");
            }

            await site.PauseAsync(RestoreSite.Backoff).ConfigureAwait(false);
        }

        throw new ToolException($"{Name} can be neither created nor described. {RestoreText.Remedy(Name)}");
    }

    private async Task FillAsync(TopicFill fill, Guid id, TopicChain chain, TopicGroups groups, RestoredRanges ranges)
    {
        List<string> remaining = [];
        long records = await fill.RunAsync(id, groups, LimitsOf).ConfigureAwait(false);
        RestoreText.ShowJson(Results, ranges);
        RestoreText.Show(Results, chain.Undecided);
        await NameSkipsAsync(chain, groups).ConfigureAwait(false);
        if (remaining.Count > 0)
        {
            Results.Tell(
                "An earlier limit would soon delete restored records, so it is lifted. When the groups have read them, run:",
                $"  barnabas topics set {Name} {string.Join(' ', remaining)}");
        }
        else if (Earlier is not null)
        {
            Results.Tell($"{Name} {Earlier.Retention}, as before.");
        }

        if (RestoreMark.Of(chain.First.Topic) is not { IsHold: true } || chain.First.Topic.Name != Name)
        {
            string which = chain.Parts.Count > 1 ? " to the deleted topic" : "";
            Results.Tell($"Any records written{which} after {Time(chain.First.Point.TakenAtMs)} are not restored. "
                + "Their offsets will be used again, so reset any later ones that applications store elsewhere.");
        }

        Results.Tell(chain.Parts.Count == 1
            ? $"Copied {Count(records, "record")} into {Name}, at their old offsets."
            : $"Copied {Count(records, "record")} into {Name}. Those of the deleted topic have their old offsets, and the later ones follow.");
        RestoreText.Result(Results, Name, ranges);

        IEnumerable<ConfigAlteration> LimitsOf(RestoredContent content)
        {
            List<ConfigAlteration> limits = [.. Lifted];
            if (Earlier is not null)
            {
                (limits, remaining) = Earlier.For(content, site.Run.Context.NowMs + site.Request.Node.LogRetentionCheckIntervalMs + MarginMs);
            }

            return [.. limits, Policy is null ? ConfigAlteration.Delete(Retention.Policy) : ConfigAlteration.Set(Retention.Policy, Policy)];
        }
    }

    /// <summary>The topic is complete, so a failure here must not hide the result.</summary>
    private async Task NameSkipsAsync(TopicChain chain, TopicGroups groups)
    {
        try
        {
            Results.Tell(SkippedRecords.Describe(Name, await SkippedRecords.FindAsync(chain, groups).ConfigureAwait(false)));
        }
        catch (Exception failure) when (failure is ObjectStoreException or RestoreException)
        {
            site.Run.Context.Error.WriteLine($"Whether groups have skipped records is unknown. {failure.Message}");
        }
    }
}
