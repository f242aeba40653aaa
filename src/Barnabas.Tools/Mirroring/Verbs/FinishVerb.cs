using System.CommandLine;
using Barnabas.Client;
using Barnabas.Protocol.Copying;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Mirroring.Clusters;
using Barnabas.Tools.Mirroring.Copying;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Mirroring.Verbs;

/// <summary>
/// <c>barnabas mirror finish</c>: the planned move. It copies the rest itself, so it relies on no run and on nothing that a
/// run has recorded.
/// </summary>
internal sealed class FinishVerb(MirrorEnvironment environment) : MirrorVerb(environment)
{
    private const int RoundsPerStandstill = 10;

    internal override string Name => "finish";

    internal override string Summary => "Copies the rest once the source's clients have stopped, and lets clients write here.";

    internal override string[] Examples => ["--bootstrap-server new:9092 --source old.properties --topics '.*' --execute"];

    internal override IEnumerable<Option> Options => [.. BothFlags, Execute];

    private Option<bool> Execute { get; } = Flags.Switch("--execute", "Ends the copies. Without it, the plan is shown.");

    protected override bool OnlyReads(ParseResult parsed) => !parsed.Has(Execute);

    protected override async Task<int> RunAsync(Invocation run, MirrorSession session)
    {
        await using IMirrorSource source = await OpenSourceAsync(run).ConfigureAwait(false);
        await session.Destination.RequireSupportAsync().ConfigureAwait(false);
        var plans = (await Survey.TakeAsync(session, source, overrides: null).ConfigureAwait(false)).RequireTopics(source).Plans;
        var audit = new FinishAudit(session, source);
        Warn(run, await audit.FindDeletedRecordsAsync(plans).ConfigureAwait(false));
        if (!run.Has(Execute))
        {
            return await PreviewAsync(run, session, source, plans).ConfigureAwait(false);
        }

        // A repeated command finds the ends in the progress.
        var ended = await CopyState.ReadAsync(session, plans.Where(static plan => plan is { Action: TopicAction.Ended, Source: not null }).Select(static plan => plan.Copy!))
            .ConfigureAwait(false);
        var ends = ended.ToDictionary(static state => state.Partition, static state => state.Progress?.End);
        if (plans.Any(static plan => plan.Action != TopicAction.Ended))
        {
            foreach (var (partition, end) in await EndAsync(run, session, source).ConfigureAwait(false))
            {
                ends[partition] = end;
            }
        }

        var states = await CopyState.ReadAsync(session, plans.Select(static plan => plan.Copy).OfType<TopicFacts>()).ConfigureAwait(false);
        var (groups, differences) = await audit.CompareGroupsAsync(ends).ConfigureAwait(false);
        Warn(run, differences);
        Warn(run, from state in states where state.Progress?.Missed > 0 select CopyState.Missed($"{state.Partition}", state.Progress!.Missed));
        if (Few(await audit.FindLeftRecordsAsync(ends).ConfigureAwait(false)) is [_, ..] left)
        {
            throw new ToolException([.. left, "The topics have ended. Stop the producers of those records, and send the records here again."]);
        }

        run.Results.Tell("All topics have ended. Start the clients on this cluster.", VisibleGroups(groups), NotCopied);
        return 0;
    }

    /// <summary>The source leaves out the groups that the user cannot describe, so only the operator can tell that some are missing.</summary>
    private static string VisibleGroups(int count) =>
        $"The source shows this user {Counted.Of(count, "group")} with positions in these topics. Groups that it cannot describe are not copied.";

    private static async Task<int> PreviewAsync(Invocation run, MirrorSession session, IMirrorSource source, IReadOnlyList<TopicPlan> plans)
    {
        TopicPlan[] copied = [.. plans.Where(static plan => plan.Action == TopicAction.Copy)];
        TopicPartition[] partitions = [.. copied.SelectMany(static plan => plan.Copy!.Partitions)];
        var here = await session.Destination.OffsetsAsync(partitions, LogBound.End).ConfigureAwait(false);
        var there = await source.OffsetsAsync(partitions, LogBound.End).ConfigureAwait(false);
        var listing = new Listing("Plan", "Topic", "Partitions", "Lag");
        foreach (TopicFacts topic in copied.Select(static plan => plan.Copy!))
        {
            listing.Add(topic.Name, topic.Leaders.Count, topic.Partitions.Sum(partition => Math.Max(0, there[partition].Value - here[partition].Value)));
        }

        HashSet<TopicPartition> moved = [.. partitions];
        var all = await source.GroupsAsync(static id => id != MirrorProgress.Group).ConfigureAwait(false);
        GroupFacts[] groups = [.. all.Where(group => group.Error is not null || moved.Overlaps(group.Offsets.Keys))];
        var states = await CopyState.ReadAsync(session, copied.Select(static plan => plan.Copy!)).ConfigureAwait(false);
        run.Results.Show(listing, isWide: true);
        run.Results.Tell(Few(
        [
            .. FinishRules.TopicObstacles(plans),
            .. states.Where(static state => state.Progress?.LastingHold is not null).Select(static state => CopyState.Held($"{state.Partition}", state.Hold!)),
            .. groups.Where(static group => group.HasMembers).Select(static group => FinishRules.HasMembers(group.Id)),
            .. groups.Select(static group => group.Error).OfType<string>(),
        ]));
        run.Results.Tell(
            $"--execute would wait for the source's clients to stop, copy the rest, and end {Counted.Of(copied.Length, "topic")}.",
            VisibleGroups(groups.Length),
            NotCopied);
        return 0;
    }

    /// <summary>Returns where the partitions ended.</summary>
    private static async Task<Dictionary<TopicPartition, long>> EndAsync(Invocation run, MirrorSession session, IMirrorSource source)
    {
        MirrorTiming timing = session.Timing;
        timing = timing with { RoundMs = Math.Max(timing.TickMs, Math.Min(timing.RoundMs, timing.StandstillMs / RoundsPerStandstill)) };
        await using var mirror = new Mirror(session with { Timing = timing }, source, overrides: null, bytesPerSecond: null);
        await mirror.StartAsync().ConfigureAwait(false);
        run.Results.Tell($"Waiting until the source has stood still for {Duration(timing.StandstillMs / 1000)}, and all is copied.");
        await run.Out.FlushAsync(run.Cancellation).ConfigureAwait(false);

        var rules = new FinishRules(timing, session.Clock.Now.ElapsedMs);
        while (await FindObstaclesAsync(session, mirror, rules).ConfigureAwait(false) is [_, ..] obstacles)
        {
            if (rules.HasTimedOut(session.Clock.Now.ElapsedMs))
            {
                throw new ToolException([.. Few(obstacles), $"Gave up after {Duration(timing.MaxWaitMs / 1000)} without progress. No topic was ended."]);
            }

            await session.TickAsync().ConfigureAwait(false);
        }

        GroupSnapshot last = mirror.Written!;
        var ends = last.Ends.ToDictionary(static pair => pair.Key.Partition, static pair => pair.Value);
        await mirror.RecordProgressAsync().ConfigureAwait(false);
        TopicFacts[] topics = [.. mirror.Topics.Plans.Where(static plan => plan.Action == TopicAction.Copy).Select(static plan => plan.Copy!)];
        await session.MarkAsync(topics, static _ => null).ConfigureAwait(false);

        // Until now, a run could still write the positions of an earlier round.
        await mirror.Groups.WriteAsync(last, ends).ConfigureAwait(false);
        return mirror.Groups.Errors.Count == 0 ? ends : throw new ToolException([.. Few(mirror.Groups.Errors), "The topics have ended: check these groups."]);
    }

    private static async Task<List<string>> FindObstaclesAsync(MirrorSession session, Mirror mirror, FinishRules rules)
    {
        await mirror.StepAsync().ConfigureAwait(false);
        if (rules.FindObstacles(mirror, session.Clock.Now.ElapsedMs) is [_, ..] obstacles)
        {
            return obstacles;
        }

        // The last look at the ids also deletes what the source has deleted.
        await mirror.SurveyAsync().ConfigureAwait(false);
        await mirror.RequireEndsAsync(mirror.Written!).ConfigureAwait(false);
        return mirror.Written!.FindReachedEnds() is null
            ? ["The copy does not end where the source does."]
            : rules.FindObstacles(mirror, session.Clock.Now.ElapsedMs);
    }
}
