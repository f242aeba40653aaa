using System.Collections.Concurrent;
using Barnabas.Client;
using Barnabas.Metadata.Rules;
using Barnabas.Protocol.Copying;
using Barnabas.Protocol.Diagnostics;
using Barnabas.Tools.Mirroring.Clusters;
using Barnabas.Tools.Mirroring.Comparing;

namespace Barnabas.Tools.Mirroring.Copying;

/// <summary>How many of the records that both clusters have are compared.</summary>
internal enum ComparedRecords
{
    /// <summary>For a caller that copies, and so makes its own <see cref="PartitionCheck"/>.</summary>
    None,
    Newest,

    /// <summary>Also all records of compacted mirror topics, in which any key may differ although the newest records agree.</summary>
    NewestAndKeys,
    All,
}

/// <summary>
/// Lists how the destination differs from the source. <c>verify</c> and <c>finish</c> judge by the result, and <c>run</c>
/// records it for <see cref="MirrorVerdict"/>. Owned by one command, which makes one comparison at a time.
/// </summary>
internal sealed class MirrorComparison(MirrorSession session, IMirrorSource source)
{
    /// <summary>Few, because a compacted partition needs memory for each of its keys.</summary>
    private const int FullScansAtOnce = 4;

    /// <summary>Spares a run from fetching the same old records in every round.</summary>
    private readonly ConcurrentDictionary<TopicPartition, ((Guid, long, long, Retention) Inputs, long? Offset)> _deleted = [];

    /// <summary>A standby may keep less than its source on purpose, and may have readers of its own.</summary>
    public bool IsForStandby { get; init; }

    /// <summary>Where this command has ended partitions, which is more reliable than the recorded progress.</summary>
    public Dictionary<TopicPartition, long> EndedAt { get; set; } = [];

    /// <exception cref="Client.Errors.KafkaException">A cluster cannot be read.</exception>
    public async Task<Result> CompareAsync(IReadOnlyList<TopicPlan> plans, ComparedRecords depth)
    {
        TopicPlan[] both = [.. plans.Where(plan => plan is { Source: not null, Copy: not null }
            && (depth == ComparedRecords.All || plan.Action is TopicAction.Copy or TopicAction.Ended))];

        // The destination is read first, so that a run cannot take it beyond what is known of the source.
        var stored = await session.Destination.ReadProgressAsync().ConfigureAwait(false);
        var groupsHere = await session.Destination.GroupsAsync(static id => id != MirrorProgress.Group).ConfigureAwait(false);
        var here = await LogBounds.ReadAsync(session.Destination, both.Select(static plan => plan.Copy!)).ConfigureAwait(false);
        var groupsThere = await source.GroupsAsync(static id => id != MirrorProgress.Group).ConfigureAwait(false);
        var there = await LogBounds.ReadAsync(source, both.Select(static plan => plan.Source!)).ConfigureAwait(false);
        PartitionPair[] pairs =
        [
            .. from plan in both
               from partition in plan.Copy!.Partitions.Where(there.ContainsKey)
               let progress = stored.GetValueOrDefault(partition)
               select new PartitionPair(plan, partition, there[partition], here[partition])
               {
                   Progress = progress?.TopicId == plan.Copy!.Id ? progress : null,
               },
        ];

        var logs = new ComparedLog[pairs.Length];
        foreach (var alike in pairs.Index().GroupBy(one => ScansAll(one.Item, depth) ? FullScansAtOnce : one.Item.Plan.ChecksAtOnce))
        {
            await MirrorSession.ForEachAsync(
                [.. alike], async one => logs[one.Index] = await CompareAsync(one.Item, depth).ConfigureAwait(false), alike.Key).ConfigureAwait(false);
        }

        long nowMs = session.Clock.Now.WallMs;
        var groups = new GroupComparison(pairs, groupsThere, groupsHere, IsForStandby, staleBeforeMs: nowMs - session.Timing.MaxWaitMs);
        var differences = plans.SelectMany(plan => TopicDifferences.Of(plan, stored.GetValueOrDefault(new TopicPartition(plan.Name, 0))))
            .Concat(logs.SelectMany(static log => log.Differences)).Concat(groups.Differences);
        return new Result([.. differences.Distinct().Select(session.Judge)], logs, groups);
    }

    private static bool ScansAll(PartitionPair pair, ComparedRecords depth) => depth == ComparedRecords.All
        || (depth == ComparedRecords.NewestAndKeys && pair.Plan is { Action: TopicAction.Copy, IsCompacted: true } && pair.Progress?.Hold is null);

    private async Task<ComparedLog> CompareAsync(PartitionPair pair, ComparedRecords depth)
    {
        var (plan, partition, there, here) = pair;
        bool isMirrored = plan.Action == TopicAction.Copy;
        var original = new LogSide(session, source, plan.Source!, partition.Partition) { IsPinned = !ScansAll(pair, depth) };
        var logs = new LogComparison(original, original with { Cluster = session.Destination, Topic = plan.Copy! }, plan.IsCompacted)
        {
            ReadsAhead = ScansAll(pair, depth),
        };
        List<MirrorDifference> found = [];
        if ((isMirrored || !IsForStandby) && await FindDeletedAsync(pair, logs).ConfigureAwait(false) is { } deleted)
        {
            found.Add(deleted);
        }

        if (isMirrored && pair.Progress?.LastingHold is { } hold)
        {
            found.Add(MirrorDifference.Held(plan.Name, partition.Partition, hold));
        }

        if (depth == ComparedRecords.All || (depth != ComparedRecords.None && isMirrored))
        {
            long from = Math.Max(there.Start, here.Start);
            long to = Math.Min(there.StableEnd, here.StableEnd);
            string? clause = await (logs.ReadsAhead ? logs.FindDifferenceAsync(from, to) : logs.FindNewestDifferenceAsync(from, to)).ConfigureAwait(false);

            // A mirror topic may be behind. A topic that accepts producers may be ahead instead.
            if (plan.Copy!.Mirror is null ? pair.Behind > 0 : here.StableEnd > there.StableEnd)
            {
                clause ??= $"the source ends at offset {there.StableEnd}, but the mirror topic at {here.StableEnd}";
            }

            if (clause is not null)
            {
                Add(DifferenceKind.Held, $"{partition} differs: {clause}. 'barnabas mirror rejoin' shows what following the source would delete here.");
            }
        }
        else if (plan.Action == TopicAction.Ended && EndedAt.GetValueOrDefault(partition, pair.Progress?.End ?? here.End) is var end && end < there.End)
        {
            Add(DifferenceKind.Missing, $"Offsets {end} to {there.End - 1} of {partition} were left behind in the source when mirroring ended.");
        }

        if (depth != ComparedRecords.None && isMirrored && pair.Behind > 0)
        {
            // A missing right or a damaged batch shows now, and not after the clients have stopped.
            using var next = new RecordScan(original, there.StableEnd - pair.Behind, there.StableEnd);
            await next.NextAsync().ConfigureAwait(false);
        }

        bool isFollowing = pair.Progress is { WasComplete: true } && session.Clock.Now.WallMs - pair.Progress.SinceMs <= session.Timing.MaxWaitMs;
        if (isMirrored && pair.Behind > 0 && !isFollowing)
        {
            Add(DifferenceKind.Stale, $"{partition} is {Wording.Count(pair.Behind, "offset")} behind the source: let 'barnabas mirror run' catch up.");
        }

        if (pair.Progress is { Missed: > 0 and var missed })
        {
            string sentence = $"{partition} lacks {Wording.Count(missed, "offset")} that the source deleted before they were copied.";
            found.Add(new MirrorDifference(DifferenceKind.Records, plan.Name, sentence) { IsAccepted = true });
        }

        return new ComparedLog(pair, logs.Shared, found);

        void Add(DifferenceKind kind, string message) => found.Add(new MirrorDifference(kind, plan.Name, message));
    }

    /// <summary>Finds records that the source's settings keep, and that are gone here or go at the next retention check.</summary>
    private async Task<MirrorDifference?> FindDeletedAsync(PartitionPair pair, LogComparison logs)
    {
        var (plan, partition, there, here) = pair;
        TopicFacts copy = plan.Copy!;
        TopicFacts source = plan.Source!.Settings.Count > 0 ? plan.Source : copy;
        Retention kept = CopiedSettings.RetentionOf(source, copy);
        Retention keptHere = CopiedSettings.RetentionOf(copy);
        long nowMs = session.Clock.Now.WallMs;
        bool keepsLess = plan is { Action: TopicAction.Copy, Name: not CopiedSettings.SchemasTopic } && keptHere.KeepsLessThan(kept);
        bool hasSamePolicy = (copy.IsCompacted, copy.AllowsDeletion) == (source.IsCompacted, source.AllowsDeletion);
        bool isChosen = IsForStandby && hasSamePolicy
            && Retention.Limits.Where(key => keptHere.KeepsLessBy(key, kept)).All(key => pair.Progress.Overrides(key));
        string accept = $"or add --accept records:{plan.Name}.";

        // The segments differ, so an equal size limit may cut the two logs at different offsets.
        if (here.Start > there.Start && (keepsLess || kept.MaxBytes == Retention.Unlimited) && !(keepsLess && isChosen))
        {
            var inputs = (copy.Id, there.Start, here.Start, kept);
            if (!_deleted.TryGetValue(partition, out var known) || known.Inputs != inputs)
            {
                long to = Math.Min(here.Start, there.StableEnd);
                known = (inputs, await logs.FindInSourceAsync(there.Start, to, sinceMs: nowMs - kept.MaxAgeMs).ConfigureAwait(false));
                _deleted[partition] = known;
            }

            if (known.Offset is not null)
            {
                return Difference($"{partition} starts at offset {here.Start} here, but the source keeps records from offset {there.Start}. "
                    + $"Delete the topic on the destination and mirror it again, {accept}");
            }
        }

        if (!keepsLess)
        {
            return null;
        }

        string cause = keptHere.LossSince(kept)!;
        string values = cause is Retention.CompactionLag or Retention.TombstoneTime
            ? $"The copy has {copy.Number(cause)}, and the source has {source.Number(cause)}."
            : $"The copy {keptHere}, and the source {kept}.";
        string settings = $"{plan.Name} keeps fewer records here than in the source, because of its {cause}. {values}";
        bool loses = !isChosen && ((keptHere with { MaxAgeMs = kept.MaxAgeMs }).KeepsLessThan(kept)
            || await logs.OldestInCopyAsync(Math.Max(here.Start, there.Start), here.StableEnd).ConfigureAwait(false) < nowMs - keptHere.MaxAgeMs);
        string remedy = plan.IsOriginal
            ? "The topic has kept its own settings. If this cluster is a standby, run 'barnabas mirror rejoin --as-standby'. "
                + "Otherwise correct the topic's settings"
            : "Correct --config or the topic's settings";
        return loses ? Difference($"{settings} {remedy}, {accept}") : Difference(settings) with { IsAccepted = true };

        MirrorDifference Difference(string message) => new(DifferenceKind.Records, plan.Name, message);
    }

    internal sealed record ComparedLog(PartitionPair Pair, long EqualRecords, List<MirrorDifference> Differences);

    internal sealed record Result(List<MirrorDifference> Differences, ComparedLog[] Logs, GroupComparison Groups);
}
