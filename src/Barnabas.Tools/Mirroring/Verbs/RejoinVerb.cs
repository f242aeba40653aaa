using System.Collections.Immutable;
using System.CommandLine;
using Barnabas.Client;
using Barnabas.Client.Administration.Topics;
using Barnabas.Protocol.Copying;
using Barnabas.Protocol.Diagnostics;
using Barnabas.Protocol.OwnMessages;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Mirroring.Clusters;
using Barnabas.Tools.Mirroring.Comparing;
using Barnabas.Tools.Mirroring.Copying;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Mirroring.Verbs;

/// <summary><c>barnabas mirror rejoin</c>: makes existing topics copies, after saving every record that the source lacks.</summary>
internal sealed class RejoinVerb : MirrorVerb
{
    private const int PartitionsAtOnce = 4;
    private const string History = "history";

    private bool _isStandby;

    public RejoinVerb(MirrorEnvironment environment)
        : base(environment)
    {
        Accept = Flags.Texts("--accept", "loss", "history or history:TOPIC: deletes records that are older than the source's, after saving them. May be repeated.");
    }

    internal override string Name => "rejoin";

    internal override string Summary => "Turns existing topics into mirror topics of the source. "
        + "Records that the source lacks are saved to files first.";

    internal override string[] Examples => ["--bootstrap-server old:9092 --source new.properties --topics '.*' --save lost --execute"];

    internal override IEnumerable<Option> Options => [.. BothFlags, Save, AsStandby, Accept, Execute];

    protected override string[] AcceptableKinds => [History];

    private Option<bool> AsStandby { get; } = Flags.Switch(
        "--as-standby", "Lets the topics follow the source's settings and deletions. Without this flag, "
            + "the topics keep their own settings and old records.");

    private Option<string?> Save { get; } = Flags.Text("--save", "directory", "The directory for the records that the source lacks.");

    private Option<bool> Execute { get; } = Flags.Switch("--execute", "Saves the records, and empties the topics that differ. "
        + "Without this flag, only the plan is shown.");

    protected override bool OnlyReads(ParseResult parsed) => !parsed.Has(Execute);

    protected override void CheckFlags(Invocation run)
    {
        _isStandby = run.Has(AsStandby);
        if (run.Has(Execute) && run.Require(Save).Length == 0)
        {
            throw new UsageException($"{Save.Name} is empty. Name a directory for the records that the source lacks.");
        }
    }

    protected override async Task<int> RunAsync(Invocation run, MirrorSession session)
    {
        string? directory = run.Has(Execute) ? run.Get(Save) : null;
        await using IMirrorSource source = await OpenSourceAsync(run).ConfigureAwait(false);
        await session.Destination.RequireSupportAsync().ConfigureAwait(false);
        Survey survey = await Survey.TakeAsync(session, source, flags: null).ConfigureAwait(false);
        TopicPlan[] plans = [.. survey.Plans.Where(static plan => plan is { Source: not null, Copy: not null })];
        run.Results.Tell(Few(survey.Destination.Topics.Keys.Except(survey.Source.Topics.Keys).Select(static name => $"The source has no topic {name}, so it is left alone.")));
        if (plans.Length == 0)
        {
            // A repeated command finds nothing if the first one has deleted every topic.
            survey.RequireTopics(source);
            run.Results.Tell("No topic exists in both clusters, so 'barnabas mirror run' can start at once.");
            return 0;
        }

        var obstacles = Few(await FindObstaclesAsync(session, plans, watchesWriters: directory is not null).ConfigureAwait(false));
        if (directory is null)
        {
            var preview = await CompareAsync(session, source, await PairsAsync(session, source, plans).ConfigureAwait(false), null, []).ConfigureAwait(false);
            Show(run, plans, preview);
            run.Results.Tell([.. obstacles, "--execute would save those records, and empty the topics that differ, including their groups' offsets."]);
            RequireConsent(session, plans, preview);
            return 0;
        }

        if (obstacles.Count > 0)
        {
            throw new ToolException(obstacles);
        }

        // Topics with older records than the source are compared twice, so that a refusal comes before any change.
        var older = (await PairsAsync(session, source, plans).ConfigureAwait(false)).GroupBy(static pair => pair.Plan)
            .Where(static topic => WasOriginal(topic.Key.Copy!) && topic.Any(static pair => pair.Copy.Start < pair.Source.Start)).SelectMany(static topic => topic);
        var first = await CompareAsync(session, source, [.. older], null, []).ConfigureAwait(false);
        RequireConsent(session, plans, first);
        HashSet<string> staying = [.. plans.Where(plan => first.Contains(plan.Name) && KeepsHistory(plan, first)).Select(static plan => plan.Name)];

        LostRecords.Prepare(directory, Environment.Sync);
        var fence = new MirrorSetting(TopicPlan.Rejoining, survey.Destination.Id, Guid.Empty);
        await session.MarkAsync([.. plans.Select(static plan => plan.Copy!)], topic => fence.AsOriginalIf(WasOriginal(topic))).ConfigureAwait(false);
        long beganMs = session.Clock.Now.WallMs;
        var verdicts = await CompareAsync(session, source, await PairsAsync(session, source, plans).ConfigureAwait(false), directory, staying).ConfigureAwait(false);
        var kept = plans.ToLookup(plan => verdicts[plan.Name].All(static verdict => verdict.Agrees));
        Show(run, plans, verdicts);
        if (kept[false].FirstOrDefault(plan => staying.Contains(plan.Name)) is { } changed)
        {
            throw Changed(changed.Name);
        }

        RequireConsent(session, plans, verdicts);
        await RequireUnchangedAsync(session, source, survey, plans, [.. verdicts.SelectMany(static topic => topic)]).ConfigureAwait(false);
        await MirrorSession.ForEachAsync([.. kept[false]], plan => EmptyAsync(session, survey, plan, fence)).ConfigureAwait(false);
        await ReleaseAsync(session, survey, [.. kept[true]], verdicts, beganMs).ConfigureAwait(false);
        run.Results.Tell("Done. 'barnabas mirror run' continues the topics that were kept, "
            + "and copies the emptied topics from the beginning.");
        return 0;
    }

    /// <summary>Whether the topic has accepted producers, unlike a mirror topic that is only held.</summary>
    private static bool WasOriginal(TopicFacts topic) => topic.Mirror is null or { IsOriginal: true };

    private static ToolException Changed(string topic) =>
        new($"The topic {topic} has changed during the comparison, so nothing was deleted: repeat the command.");

    private static async Task<PartitionPair[]> PairsAsync(MirrorSession session, IMirrorSource source, TopicPlan[] plans)
    {
        var copies = await LogBounds.ReadAsync(session.Destination, plans.Select(static plan => plan.Copy!)).ConfigureAwait(false);
        var originals = await LogBounds.ReadAsync(source, plans.Select(static plan => plan.Source!)).ConfigureAwait(false);
        return
        [
            .. from plan in plans
               from partition in plan.Copy!.Partitions
               select new PartitionPair(plan, partition, originals.GetValueOrDefault(partition), copies[partition]),
        ];
    }

    private bool StaysOriginal(TopicFacts topic) => WasOriginal(topic) && !_isStandby;

    private bool KeepsHistory(TopicPlan plan, ILookup<string, Verdict> verdicts) =>
        StaysOriginal(plan.Copy!) && verdicts[plan.Name].All(static verdict => verdict.Agrees);

    /// <summary>An original topic is replaced in one step, so that it keeps its replicas and settings. A run creates any other anew.</summary>
    private async Task EmptyAsync(MirrorSession session, Survey survey, TopicPlan plan, MirrorSetting fence)
    {
        if (!StaysOriginal(plan.Copy!))
        {
            await session.Destination.DeleteTopicAsync(plan.Copy!).ConfigureAwait(false);
            return;
        }

        var own = await session.Destination.SettingsAsync([plan.Name], onlyOwn: true).ConfigureAwait(false);
        var mark = new MirrorSetting(survey.Source.Id, survey.Destination.Id, plan.Source!.Id).AsOriginalIf(true);
        var empty = new NewTopic(plan.Name)
        {
            Assignments = [.. plan.Copy!.Replicas.Take(plan.Source.Leaders.Count).Select(static brokers => brokers.ToImmutableArray())],
            Configs = own[plan.Name].Value.ToImmutableDictionary().SetItem(MirrorSetting.Key, $"{mark}"),
        };
        var fenced = new TopicCondition { TopicId = plan.Copy.Id, Mark = $"{fence.AsOriginalIf(true)}" };
        await session.Destination.ReplaceTopicAsync(empty, fenced).ConfigureAwait(false);
    }

    private void RequireConsent(MirrorSession session, TopicPlan[] plans, ILookup<string, Verdict> verdicts)
    {
        var losses = Few(
            from plan in plans
            let count = verdicts[plan.Name].Sum(static verdict => verdict.Unexpired)
            where count > 0 && WasOriginal(plan.Copy!) && !KeepsHistory(plan, verdicts) && !session.Accepts(History, plan.Name)
            select $"{plan.Name} would lose {Wording.Count(count, "old record")} that the source no longer has. "
                + $"To keep them only in files, add --accept {History}:{plan.Name}. To leave the topic as it is, add --exclude {plan.Name}.");
        if (losses.Count > 0)
        {
            throw new ToolException([.. losses, "Nothing was deleted."]);
        }
    }

    private static async Task<List<string>> FindObstaclesAsync(MirrorSession session, TopicPlan[] plans, bool watchesWriters)
    {
        List<string> obstacles =
        [
            .. plans.Select(static plan => plan.Copy!.SettingsError).OfType<string>(),
            .. plans.Where(static plan => plan.Source!.Mirror is not null)
                .Select(static plan => $"The source's topic {plan.Name} is itself a mirror topic. "
                    + "Run 'barnabas mirror finish' or 'barnabas mirror failover' on the source first."),
            .. plans.Where(static plan => plan.Copy!.Mirror?.SourceCluster == MirrorSetting.Backup)
                .Select(static plan => $"The topic {plan.Name} is being restored from a backup."),
        ];

        IMirrorDestination destination = session.Destination;
        TopicPartition[] writable = [.. plans.Where(static plan => plan.Copy!.Mirror is null).SelectMany(static plan => plan.Copy!.Partitions)];
        var before = await destination.OffsetsAsync(writable, LogBound.End).ConfigureAwait(false);
        if (watchesWriters && writable.Length > 0 && obstacles.Count == 0)
        {
            await session.Clock.DelayAsync(session.Timing.StandstillMs, session.Stop).ConfigureAwait(false);
        }

        var stable = await destination.OffsetsAsync(writable, LogBound.StableEnd).ConfigureAwait(false);
        var after = await destination.OffsetsAsync(writable, LogBound.End).ConfigureAwait(false);
        foreach (TopicPartition partition in writable)
        {
            if (after[partition].Value != before[partition].Value)
            {
                obstacles.Add($"{partition} is still being written here: stop its producers.");
            }
            else if (stable[partition].Value < after[partition].Value)
            {
                obstacles.Add($"{partition} has an open transaction from offset {stable[partition].Value}. "
                    + "Wait for the transaction to end, or abort it with 'barnabas transactions'.");
            }
        }

        HashSet<string> names = [.. plans.Select(static plan => plan.Name)];
        obstacles.AddRange(
            from one in await destination.GroupsAsync(static id => id != MirrorProgress.Group).ConfigureAwait(false)
            where one.HasMembers && one.Offsets.Keys.Any(partition => names.Contains(partition.Topic))
            select $"The group {one.Id} has members here: stop those consumers.");
        return obstacles;
    }

    private void Show(Invocation run, TopicPlan[] plans, ILookup<string, Verdict> verdicts)
    {
        var listing = new Listing("Topics", "Topic", "Action", "Records that the source lacks", "Older records", "Settings");
        foreach (TopicPlan plan in plans)
        {
            var topic = verdicts[plan.Name].ToList();
            bool keeps = KeepsHistory(plan, verdicts);
            listing.Add(
                plan.Name,
                topic.TrueForAll(static verdict => verdict.Agrees) ? "keep" : "copy anew",
                topic.Sum(verdict => verdict.Lost - (keeps ? verdict.Older : 0)),
                keeps ? "kept" : $"{topic.Sum(static verdict => verdict.Older)} deleted",
                StaysOriginal(plan.Copy!) ? "kept" : "from the source");
        }

        run.Results.Show(listing, isWide: true);
        if (plans.Any(plan => StaysOriginal(plan.Copy!)))
        {
            run.Results.Tell("Topics that keep their settings follow neither the source's retention nor its deletions. That is right "
                + "for a failback. If this cluster is to stay a standby, add --as-standby.");
        }

        run.Results.Tell(verdicts.SelectMany(static topic => topic).Where(static verdict => verdict.File is not null)
            .Select(static verdict => $"Saved {Wording.Count(verdict.Lost, "record")} in {verdict.File}."));
        run.Results.Tell(Few(plans.Where(plan => plan.IsCompacted && verdicts[plan.Name].Any(static verdict => verdict.Lost > 0))
            .Select(static plan => $"{plan.Name} is compacted, so the source may have newer values for the saved keys. "
                + "Review the saved records before you send them again.")));
    }

    /// <summary>The comparison took time, and read both sides by name.</summary>
    private static async Task RequireUnchangedAsync(MirrorSession session, IMirrorSource source, Survey before, TopicPlan[] plans, Verdict[] verdicts)
    {
        Survey after = await Survey.TakeAsync(session, source, flags: null).ConfigureAwait(false);
        var ends = await session.Destination.OffsetsAsync([.. verdicts.Select(static verdict => verdict.Partition)], LogBound.End).ConfigureAwait(false);
        string? changed = verdicts.FirstOrDefault(verdict => ends[verdict.Partition].Value != verdict.End)?.Partition.Topic ?? plans.FirstOrDefault(plan =>
            after.Source.Id != before.Source.Id
            || after.Source.Topics.GetValueOrDefault(plan.Name)?.Id != plan.Source!.Id
            || after.Destination.Topics.GetValueOrDefault(plan.Name) is not { Mirror.SourceCluster: TopicPlan.Rejoining } copy
            || copy.Id != plan.Copy!.Id
            || copy.Leaders.Count != plan.Copy.Leaders.Count)?.Name;
        if (changed is not null)
        {
            throw Changed(changed);
        }
    }

    /// <summary>Lifts the holds of the topics that agree with the source, and lets runs write to them.</summary>
    private async Task ReleaseAsync(MirrorSession session, Survey survey, TopicPlan[] plans, ILookup<string, Verdict> verdicts, long beganMs)
    {
        var stored = await session.Destination.ReadProgressAsync().ConfigureAwait(false);
        Dictionary<TopicPartition, MirrorProgress> progress = [];
        foreach (TopicPlan plan in plans)
        {
            foreach (Verdict verdict in verdicts[plan.Name])
            {
                long epoch = Math.Max(beganMs, (stored.GetValueOrDefault(verdict.Partition)?.Epoch ?? 0) + 1);
                progress[verdict.Partition] = new MirrorProgress(plan.Copy!.Id, epoch, beganMs)
                {
                    End = verdict.End,
                    OffsetsMs = 0,
                    SourceEpoch = plan.Source!.Leaders[verdict.Partition.Partition].Epoch,
                    Overridden = stored.GetValueOrDefault(verdict.Partition)?.Overridden ?? "",

                    // The tombstones for keys that only this side has may be about to expire in the source.
                    UncertainEnd = plan.IsCompacted && verdict.Lost > 0 ? verdict.End : 0,
                };
            }
        }

        await session.Destination.WriteProgressAsync(progress).ConfigureAwait(false);
        await session.MarkAsync(
            [.. plans.Select(static plan => plan.Copy!)],
            topic => new MirrorSetting(survey.Source.Id, survey.Destination.Id, survey.Source.Topics[topic.Name].Id).AsOriginalIf(StaysOriginal(topic)))
            .ConfigureAwait(false);
    }

    /// <summary>The records below the source's start are skipped in the topics of <paramref name="staying"/>.</summary>
    private async Task<ILookup<string, Verdict>> CompareAsync(
        MirrorSession session, IMirrorSource source, PartitionPair[] pairs, string? directory, HashSet<string> staying)
    {
        var verdicts = new Verdict[pairs.Length];
        var work = pairs.Select(pair => staying.Contains(pair.Plan.Name)
            ? pair with { Copy = pair.Copy with { Start = Math.Max(pair.Copy.Start, pair.Source.Start) } }
            : pair);
        await MirrorSession.ForEachAsync(
            [.. work.Index()],
            async one => verdicts[one.Index] = await CompareAsync(session, source, one.Item, directory).ConfigureAwait(false),
            PartitionsAtOnce).ConfigureAwait(false);
        return verdicts.ToLookup(static verdict => verdict.Partition.Topic);
    }

    private async Task<Verdict> CompareAsync(MirrorSession session, IMirrorSource source, PartitionPair logs, string? directory)
    {
        var (plan, partition, (sourceStart, sourceEnd, _), (start, stableEnd, end)) = logs;
        var here = new LogSide(session, session.Destination, plan.Copy!, partition.Partition);

        // A partition that the source lacks is compared with nothing.
        bool isInSource = partition.Partition < plan.Source!.Leaders.Count;
        LogSide there = isInSource ? new LogSide(session, source, plan.Source, partition.Partition) : here;

        using LostRecords? file = directory is null ? null : new LostRecords(directory, partition, Environment.Sync);
        bool agrees = isInSource && end <= sourceEnd && stableEnd == end;
        bool hasCompactionGaps = false;
        long keptSinceMs = session.Clock.Now.WallMs - CopiedSettings.RetentionOf(plan.Copy!).MaxAgeMs;
        long lost = 0;
        long older = 0;
        long unexpired = 0;
        using var pairs = new RecordPairs(
            new RecordScan(there, Math.Max(start, sourceStart), Math.Min(stableEnd, sourceEnd)), new RecordScan(here, start, stableEnd));
        while (await pairs.MoveNextAsync().ConfigureAwait(false))
        {
            if (pairs.IsEqual)
            {
                continue;
            }

            // Retention and compaction may have got further on one side, which needs no new copy.
            hasCompactionGaps |= !pairs.IsBelowStart;
            agrees &= pairs.IsBelowStart ? plan.Copy!.AllowsDeletion : plan.IsCompacted;
            if (pairs.Copy is { } record)
            {
                lost++;
                older += pairs.IsBelowStart ? 1 : 0;
                unexpired += pairs.IsBelowStart && record.Timestamp >= keptSinceMs ? 1 : 0;
                file?.Add(record);
            }
        }

        if (agrees && hasCompactionGaps)
        {
            var keys = new LogComparison(there, here, isCompacted: true) { ReadsAhead = true };
            agrees = await keys.FindDifferenceAsync(Math.Max(start, sourceStart), end).ConfigureAwait(false) is null;
        }

        // A transaction that began just before the topic was closed gets no marker, although it may have committed.
        using var open = new RecordScan(here, stableEnd, end) { IsUncommitted = true };
        while (await open.NextAsync().ConfigureAwait(false) is { } record)
        {
            lost++;
            file?.Add(record);
        }

        return new Verdict(partition, end, agrees, lost, file?.Complete()) { Older = older, Unexpired = unexpired };
    }

    private sealed record Verdict(TopicPartition Partition, long End, bool Agrees, long Lost, string? File)
    {
        /// <summary>The part of <see cref="Lost"/> that is below the source's start.</summary>
        public long Older { get; init; }

        /// <summary>The part of <see cref="Older"/> that the topic's own retention keeps.</summary>
        public long Unexpired { get; init; }
    }
}
