using System.CommandLine;
using Barnabas.Client;
using Barnabas.Client.Errors;
using Barnabas.Protocol.Copying;
using Barnabas.Protocol.Diagnostics;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Mirroring.Clusters;
using Barnabas.Tools.Mirroring.Copying;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Mirroring.Verbs;

/// <summary>
/// <c>barnabas mirror finish</c>: the planned move. It copies the rest itself, and compares the clusters before it begins,
/// before it opens the topics to producers, and afterwards.
/// </summary>
internal sealed class FinishVerb(MirrorEnvironment environment) : MirrorVerb(environment)
{
    private const int RoundsPerStandstill = 10;
    private const string Unchanged = "No topic was opened to producers, so clients can go on using the source.";

    internal override string Name => "finish";

    internal override string Summary => "Waits for the source's clients to stop, copies the remaining records, "
        + "and opens the mirror topics to producers.";

    internal override string[] Examples => ["--bootstrap-server new:9092 --source old.properties --topics '.*' --execute"];

    internal override IEnumerable<Option> Options => [.. BothFlags, Accept, UseSourceOffsets, Throttle, Execute];

    private Option<bool> Execute { get; } = Flags.Switch("--execute", "Completes mirroring, and opens the topics to producers. "
        + "Without this flag, only the plan is shown.");

    private Option<bool> UseSourceOffsets { get; } = Flags.Switch(
        "--use-source-offsets", "Rewinds groups whose offsets are higher on the destination than in the source, "
            + "and deletes offsets that the source lacks.");

    protected override bool OnlyReads(ParseResult parsed) => !parsed.Has(Execute);

    protected override async Task<int> RunAsync(Invocation run, MirrorSession session)
    {
        var throttle = new ReadThrottle(session.Clock, Units.Rate(run, Throttle));
        await using IMirrorSource source = await OpenSourceAsync(run).ConfigureAwait(false);
        await session.Destination.RequireSupportAsync().ConfigureAwait(false);
        var plans = (await Survey.TakeAsync(session, source, flags: null).ConfigureAwait(false)).RequireTopics(source).Plans;
        var comparison = new MirrorComparison(session with { Throttle = throttle }, source);

        // With --execute, the mirror's loop compares the keys, because it notices if the source changes afterwards.
        ComparedRecords depth = run.Has(Execute) ? ComparedRecords.Newest : ComparedRecords.NewestAndKeys;
        var before = await comparison.CompareAsync(plans, depth).ConfigureAwait(false);
        if (!run.Has(Execute))
        {
            Preview(run, before);
            return 0;
        }

        var lasting = Lasting(run, before, plans);
        RequireNone(run, lasting, Unchanged);
        if (plans.Any(static plan => plan.Action != TopicAction.Ended))
        {
            comparison.EndedAt = await EndAsync(run, session, source, comparison).ConfigureAwait(false);
        }

        // Nothing fences the source, so a client may have woken up during the switch. Not every broker knows of the end yet.
        plans = [.. (await Survey.TakeAsync(session, source, flags: null).ConfigureAwait(false)).Plans
            .Select(plan => comparison.EndedAt.ContainsKey(new TopicPartition(plan.Name, 0)) ? plan with { Action = TopicAction.Ended } : plan)];
        var after = await comparison.CompareAsync(plans, ComparedRecords.None).ConfigureAwait(false);
        RequireNone(
            run,
            after.Differences.Select(AfterEnd).Except(lasting),
            "The mirror topics now accept producers. Stop the source's remaining producers, and send their records here again.");
        run.Results.Tell(
            "Mirroring is complete, and the topics now accept producers. Start the clients on this cluster.",
            VisibleGroups(after.Groups.OfSource.Length),
            NotCopied);
        return 0;
    }

    /// <summary>Once a topic accepts producers, only the records that were left behind are an error.</summary>
    private static MirrorDifference AfterEnd(MirrorDifference difference) => difference is { IsAccepted: false, Kind: not DifferenceKind.Missing }
        ? difference with { IsAccepted = true, Message = difference.Fact }
        : difference;

    /// <summary>The source leaves out the groups that the user cannot describe, so only the operator can tell that some are missing.</summary>
    private static string VisibleGroups(int count) =>
        $"The source shows this user {Wording.Count(count, "group")} with offsets in these topics. "
            + "Groups that the user may not describe are not copied.";

    private static async Task ResetOffsetsAsync(MirrorSession session, GroupComparison groups)
    {
        foreach (var resets in groups.Resets.Where(reset => !session.Accepts("offsets", reset.Group.Id)).GroupBy(static reset => reset.Group))
        {
            if (resets.Where(static reset => reset.Offset is null).Select(static reset => reset.Partition).ToArray() is [_, ..] surplus)
            {
                await session.Destination.DeleteOffsetsAsync(resets.Key, surplus).ConfigureAwait(false);
            }

            var offsets = resets.Where(static reset => reset.Offset is not null).ToDictionary(static one => one.Partition, static one => one.Offset!.Value);
            await session.Destination.ChangeGroupAsync(new GroupFacts(resets.Key.Id, resets.Key.IsShare, offsets)).ConfigureAwait(false);
        }
    }

    /// <summary>The differences of the topics that are still to be opened, without those that copying removes.</summary>
    private List<MirrorDifference> Lasting(Invocation run, MirrorComparison.Result result, IEnumerable<TopicPlan> plans)
    {
        HashSet<string> ended = [.. plans.Where(static plan => plan.Action == TopicAction.Ended).Select(static plan => plan.Name)];
        HashSet<string> reset = run.Has(UseSourceOffsets) ? [.. result.Groups.Resets.Select(static one => one.Group.Id)] : [];
        return
        [
            .. from difference in result.Differences
               where difference.Kind != DifferenceKind.Stale && !ended.Contains(difference.Topic)
               select difference is { Kind: DifferenceKind.Offsets, IsAccepted: false } && reset.Contains(difference.Group)
                   ? difference with { IsAccepted = true, Message = $"{difference.Fact} The source's offsets replace those here." }
                   : difference,
        ];
    }

    private void Preview(Invocation run, MirrorComparison.Result result)
    {
        var topics = result.Logs.Select(static log => log.Pair).ToLookup(static pair => pair.Plan);
        var listing = new Listing("Plan", "Topic", "Partitions", "Lag");
        foreach (var topic in topics.Where(static topic => topic.Key.Action == TopicAction.Copy))
        {
            listing.Add(topic.Key.Name, topic.Count(), topic.Sum(static pair => Math.Max(0, pair.Source.End - pair.Copy.End)));
        }

        run.Results.Show(listing, isWide: true);
        run.Results.Tell(Few(result.Groups.OfSource.Where(static group => group.HasMembers).Select(static group => FinishRules.HasMembers(group.Id))));
        var ofEnded = result.Logs.Where(static log => log.Pair.Plan.Action == TopicAction.Ended).SelectMany(static log => log.Differences);
        RequireNone(run, [.. Lasting(run, result, topics.Select(static topic => topic.Key)), .. ofEnded.Select(AfterEnd)], "--execute would fail.");
        run.Results.Tell(
            $"--execute would wait for the source's clients to stop, copy the rest, and open {Wording.Count(listing.Rows.Count, "topic")} to producers.",
            "Records that are written here afterwards can be mirrored back only to a Barnabas cluster.",
            VisibleGroups(result.Groups.OfSource.Length),
            NotCopied);
    }

    /// <summary>Returns where the partitions ended.</summary>
    private async Task<Dictionary<TopicPartition, long>> EndAsync(Invocation run, MirrorSession session, IMirrorSource source, MirrorComparison comparison)
    {
        MirrorTiming timing = session.Timing;
        timing = timing with { RoundMs = Math.Max(timing.TickMs, Math.Min(timing.RoundMs, timing.StandstillMs / RoundsPerStandstill)) };
        await using var mirror = new Mirror(session with { Timing = timing }, source, flags: null, Units.Rate(run, Throttle));
        await mirror.StartAsync().ConfigureAwait(false);
        var rules = new FinishRules(timing, session.Clock.Now.ElapsedMs);
        HashSet<string> told = [];
        while (await FindObstaclesAsync(run, session, mirror, rules, comparison).ConfigureAwait(false) is [_, ..] obstacles)
        {
            if (rules.HasTimedOut(session.Clock.Now.ElapsedMs))
            {
                throw new ToolException([.. Few(obstacles), $"Gave up after {Wording.Duration(timing.MaxWaitMs / 1000)} without progress. {Unchanged}"]);
            }

            run.Results.Tell(Few(obstacles.Where(told.Add).Select(static obstacle => $"Waiting: {obstacle}")));
            await run.Out.FlushAsync(run.Cancellation).ConfigureAwait(false);
            await session.TickAsync().ConfigureAwait(false);
        }

        GroupSnapshot last = mirror.Written!;
        var ends = last.Ends.ToDictionary(static pair => pair.Key.Partition, static pair => pair.Value);
        await mirror.RecordProgressAsync().ConfigureAwait(false);
        TopicFacts[] topics = [.. mirror.Topics.Plans.Where(static plan => plan.Action == TopicAction.Copy).Select(static plan => plan.Copy!)];
        await session.MarkAsync(topics, static _ => null).ConfigureAwait(false);

        // Until now, a run could still write the positions of an earlier round.
        await mirror.Groups.WriteAsync(last, ends).ConfigureAwait(false);
        Warn(run, mirror.Groups.Warnings);
        return mirror.Groups.Errors.Count == 0 ? ends : throw new ToolException([.. Few(mirror.Groups.Errors), "The topics now "
            + "accept producers, but the groups above may skip or repeat records. Check their offsets before you start their consumers."]);
    }

    /// <summary>Returns what to wait for, and throws at a difference that no wait removes.</summary>
    private async Task<List<string>> FindObstaclesAsync(Invocation run, MirrorSession session, Mirror mirror, FinishRules rules, MirrorComparison comparison)
    {
        await mirror.StepAsync().ConfigureAwait(false);
        var obstacles = rules.FindObstacles(mirror, session.Clock.Now.ElapsedMs);
        if (obstacles.Count == 0)
        {
            // The last look at the ids also deletes what the source has deleted.
            await mirror.SurveyAsync().ConfigureAwait(false);
            await mirror.RequireEndsAsync(mirror.Written!).ConfigureAwait(false);
            obstacles = mirror.Written!.FindReachedEnds() is null
                ? ["The end offsets of the destination differ from those of the source."]
                : rules.FindObstacles(mirror, session.Clock.Now.ElapsedMs);
        }

        if (mirror.Holds.Any())
        {
            await mirror.RecordProgressAsync().ConfigureAwait(false);
            RequireNone(run, mirror.Holds, Unchanged);
        }

        if (obstacles.Count > 0 && !mirror.Topics.IsIncomplete)
        {
            return obstacles;
        }

        try
        {
            var result = await comparison.CompareAsync(mirror.Topics.Plans, ComparedRecords.None).ConfigureAwait(false);
            RequireNone(run, Lasting(run, result, mirror.Topics.Plans).Where(static difference => !difference.IsAccepted), Unchanged);
            if (run.Has(UseSourceOffsets))
            {
                await ResetOffsetsAsync(session, result.Groups).ConfigureAwait(false);
            }

            return obstacles;
        }
        catch (KafkaException e) when (e.IsRetriable)
        {
            return [e.Message];
        }
    }
}
