using Barnabas.Cli.Restoring.Backups;
using Barnabas.Protocol.Diagnostics;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;
using static Barnabas.Cli.Restoring.Backups.RestoreWords;
using static Barnabas.Protocol.Diagnostics.Wording;

namespace Barnabas.Cli.Restoring;

/// <summary>Shows a plan. The writers and the tables escape the names in it. Stateless.</summary>
internal static class RestoreText
{
    /// <param name="results">Chooses the form.</param>
    /// <param name="plan">The plan.</param>
    /// <param name="refusals">Why a real run would stop.</param>
    public static void Show(Presenter results, RestorePlan plan, IReadOnlyList<string> refusals)
    {
        if (results.Form == OutputForm.Json)
        {
            results.Show(Everything(plan, refusals), static _ => { });
            return;
        }

        RestoreReport report = plan.Report;
        string age = plan.BackedUpAtMs < 0 ? "" : $", {Math.Max(0, plan.MadeAtMs - plan.BackedUpAtMs) / 1000} s ago";
        string scope = report switch
        {
            { IsConsistent: true } => "The backup is consistent. Anything written after that time is not restored.",
            { IsUsable: true } => "The offline partitions below have only older records.",
            _ => "The backup's records may be much older than that.",
        };
        results.Tell($"The backup of cluster {plan.OldClusterId} is from {Time(plan.BackedUpAtMs)}{age}. {scope}");
        results.Show(Partitions(report.Partitions), writer => WriteEach(writer, report.Partitions.Select(Describe)));
        Show(results, report.Aborted);
        if (report.Offsets.Where(static offset => offset.Restored != offset.Committed).ToArray() is [_, ..] moved)
        {
            results.Show(Offsets("Committed offsets that move", moved), writer => WriteEach(writer, moved.Select(Describe)));
        }

        results.Tell([Summary(plan), .. Warnings(report), .. refusals.Select(static reason => $"A restore would stop: {reason}")]);
    }

    /// <summary>Shows the age and the size of a backup. Nothing is being restored, so the text does not speak of losses.</summary>
    public static void ShowChecked(Presenter results, RestorePlan plan, BackupCheck check)
    {
        if (results.Form == OutputForm.Json)
        {
            Listing all = Everything(plan, []);
            var sized = new Listing(all.Title, [.. all.Columns, "Backup Bytes", "Tiered Bytes"]);
            results.Show(sized.Add([.. all.Rows[0], check.BackupBytes, check.TieredBytes]), static _ => { });
            return;
        }

        string age = plan.BackedUpAtMs < 0 ? "unknown" : $"{Math.Max(0, plan.MadeAtMs - plan.BackedUpAtMs) / 1000} s";
        results.Tell(
            $"Age: {age}. The backup of cluster {plan.OldClusterId} is from {Time(plan.BackedUpAtMs)}.",
            $"Size: {Wording.Size(check.BackupBytes)} with the history, and {Wording.Size(check.TieredBytes)} of tiered segments.",
            Summary(plan));
        results.Tell(plan.Report.Warnings);
    }

    /// <summary>Shows which records a restore of one topic would write. JSON gets the ranges only if no result follows.</summary>
    public static void Preview(Invocation run, TopicChain chain, RestoredRanges ranges, bool isDryRun)
    {
        Presenter results = run.Results;
        TopicCopy copy = chain.First;
        string flaw = copy.Point.Flaw is { } reason ? $" Partitions may be older than that, and transactions partial. {reason}" : "";
        results.Tell(copy.Joined?.States[0].Kept is { } first && first.Round != copy.Point.Round
            ? $"Restore points {first.Round} to {copy.Point.Round} have {copy.Topic.Name} "
                + $"from {Time(first.TakenAtMs)} to {Time(copy.Point.TakenAtMs)}.{flaw}"
            : $"Restore point {copy.Point.Round} has {copy.Topic.Name} as of {Time(copy.Point.TakenAtMs)}.{flaw}");
        if (results.Form == OutputForm.Table && run.HasChosenForm)
        {
            results.Show(Partitions(ranges.Partitions), static _ => { });
        }
        else
        {
            results.Tell(ranges.Partitions.Select(one => copy.Joined is null ? Describe(one) : DescribeJoined(one)));
        }

        results.Tell([.. GapsOf(copy.Topic.Name, ranges), .. chain.Damage, .. copy.Others]);
        if (isDryRun)
        {
            ShowJson(results, ranges);
        }
    }

    /// <summary>Shows which offsets a restore has written, and all that are missing among them.</summary>
    public static void Result(Presenter results, string name, RestoredRanges ranges)
    {
        results.Tell(ranges.Partitions.Select(one => one.Start < one.End
            ? $"{name}-{one.Partition} has offsets {one.Start} to {one.End - 1}{Except(one)}."
            : $"{name}-{one.Partition} is empty at offset {one.End}."));
        results.Tell(GapsOf(name, ranges));
        results.Tell(
            from one in ranges.Partitions
            from hole in one.Holes
            where !ranges.Gaps.Contains((one.Partition, hole))
            select $"{name}-{one.Partition} has a gap: the backup has lost offsets {hole}.");
    }

    /// <summary>The list of partitions is the first document in JSON.</summary>
    public static void ShowJson(Presenter results, RestoredRanges ranges)
    {
        if (results.Form == OutputForm.Json)
        {
            results.Show(Partitions(ranges.Partitions), static _ => { });
        }
    }

    /// <summary>Says how to end the restore that holds a topic.</summary>
    public static string Remedy(string name) =>
        $"Finish the restore with barnabas undo {name} --config FILE, or add --cancel to give it up.";

    public static void Show(Presenter results, IReadOnlyList<AbortReport> aborted)
    {
        if (aborted.Count > 0)
        {
            results.Show(Aborted(aborted), writer => WriteEach(writer, aborted.Select(Describe)));
        }
    }

    private static void WriteEach(TextWriter writer, IEnumerable<string> lines)
    {
        foreach (string line in lines)
        {
            writer.WriteLine(line);
        }
    }

    private static string Summary(RestorePlan plan)
    {
        RestoreReport report = plan.Report;
        string[] counts =
        [
            Count(report.Partitions.Select(static partition => partition.Topic).Distinct().Count(), "topic"),
            $"the offsets of {Count(report.Offsets.Select(static offset => offset.Group).Distinct().Count(), "group")}",
            $"{Count(report.Schemas, "schema")} in {Count(report.Subjects, "subject")}",
            Count(plan.Cluster.Acls.Count, "ACL"),
        ];
        return $"In all: {string.Join(", ", counts)} and {Count(plan.Cluster.Quotas.Count, "quota")}, on {Brokers(plan.Cluster.Brokers)}.";
    }

    private static IEnumerable<string> Warnings(RestoreReport report) => [.. report.Damage ?? [], .. report.Warnings];

    private static string Describe(PartitionReport partition)
    {
        string lost = partition.Lost == 0 ? "any later records are not restored" : $"at least {Count(partition.Lost, "offset")} lost";
        return $"{DescribeRange(partition)}; {lost}";
    }

    private static string DescribeJoined(PartitionReport partition) => DescribeRange(partition) + Except(partition);

    private static string Except(PartitionReport partition) => partition.Lost == 0 ? "" : $", except for {Count(partition.Lost, "offset")}";

    public static IEnumerable<string> GapsOf(string name, RestoredRanges ranges) =>
        from gap in ranges.Gaps
        orderby gap.Partition, gap.Hole.Start
        select $"{name}-{gap.Partition} has a gap: no restore point has offsets {gap.Hole}.";

    private static string DescribeRange(PartitionReport partition) => partition.Start < partition.End
        ? $"{partition.Topic}-{partition.Partition}: offsets {partition.Start} to {partition.End - 1} come back"
        : $"{partition.Topic}-{partition.Partition}: no saved records, so the partition is empty at offset {partition.End}";

    private static string Describe(AbortReport open) =>
        $"{open.Topic}-{open.Partition}: the transaction of producer {open.ProducerId} from offset {open.FirstOffset} "
        + "is aborted, although it may have committed";

    private static string Describe(OffsetReport offset) =>
        $"{offset.Topic}-{offset.Partition}: group {offset.Group} moves from offset {offset.Committed} to {offset.Restored}";

    private static Listing Everything(RestorePlan plan, IReadOnlyList<string> refusals)
    {
        RestoreReport report = plan.Report;
        var listing = new Listing(
            "Restore", "Old Cluster Id", "Backup Time", "Brokers", "Partitions", "Aborted", "Offsets",
            "Schemas", "Subjects", "Acls", "Quotas", "Warnings", "Refusals", "Consistent");
        return listing.Add(
            plan.OldClusterId,
            plan.BackedUpAtMs < 0 ? null : plan.BackedUpAtMs,
            plan.Cluster.Brokers,
            Partitions(report.Partitions),
            Aborted(report.Aborted),
            Offsets("Committed offsets", report.Offsets),
            report.Schemas,
            report.Subjects,
            plan.Cluster.Acls.Count,
            plan.Cluster.Quotas.Count,
            Warnings(report).ToArray(),
            refusals,
            report.IsConsistent);
    }

    private static Listing Partitions(IEnumerable<PartitionReport> partitions)
    {
        var listing = new Listing("Partitions", "Topic", "Partition", "Tiered", "Start", "End", "Lost", "Holes");
        foreach (PartitionReport one in partitions)
        {
            string[] holes = [.. one.Holes.Select(static hole => hole.ToString())];
            listing.Add(one.Topic, one.Partition, one.IsTiered, one.Start, one.End, one.Lost, holes);
        }

        return listing;
    }

    private static Listing Aborted(IReadOnlyList<AbortReport> aborted)
    {
        var listing = new Listing("Aborted, although they may have committed", "Topic", "Partition", "Producer Id", "First Offset");
        foreach (AbortReport open in aborted)
        {
            listing.Add(open.Topic, open.Partition, open.ProducerId, open.FirstOffset);
        }

        return listing;
    }

    private static Listing Offsets(string title, IEnumerable<OffsetReport> offsets)
    {
        var listing = new Listing(title, "Group", "Topic", "Partition", "Committed", "Restored");
        foreach (OffsetReport offset in offsets)
        {
            listing.Add(offset.Group, offset.Topic, offset.Partition, offset.Committed, offset.Restored);
        }

        return listing;
    }
}
