using System.Globalization;
using Barnabas.Tools.Presenting;

namespace Barnabas.Cli.Restoring;

/// <summary>Shows a plan. The writers and the tables escape the names in it. Stateless.</summary>
internal static class RestoreText
{
    public static string Count(long count, string noun) => $"{count} {noun}{(count == 1 ? "" : "s")}";

    public static string Brokers(IReadOnlyList<int> ids) => $"{(ids.Count == 1 ? "broker" : "brokers")} {string.Join(", ", ids)}";

    public static string Time(long ms) => ms >= 0 && ms <= DateTimeOffset.MaxValue.ToUnixTimeMilliseconds()
        ? DateTimeOffset.FromUnixTimeMilliseconds(ms).ToString("yyyy-MM-dd HH:mm:ss 'UTC'", CultureInfo.InvariantCulture)
        : "an unknown time";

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
        string time = Time(plan.BackedUpAtMs);
        results.Tell($"The backup of cluster {plan.OldClusterId} is from {time}. Losses after that time are not counted.");
        results.Show(Partitions(report), writer => WriteEach(writer, report.Partitions.Select(Describe)));
        if (report.Aborted.Count > 0)
        {
            results.Show(Aborted(report), writer => WriteEach(writer, report.Aborted.Select(Describe)));
        }

        if (report.Offsets.Where(static offset => offset.Restored != offset.Committed).ToArray() is [_, ..] moved)
        {
            results.Show(Offsets("Committed offsets that move", moved), writer => WriteEach(writer, moved.Select(Describe)));
        }

        results.Tell([Summary(plan), .. Warnings(report), .. refusals.Select(static reason => $"A restore would stop: {reason}")]);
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

    private static IEnumerable<string> Warnings(RestoreReport report) =>
    [
        .. from partition in report.Partitions
           from hole in partition.Holes
           select $"{partition.Topic}-{partition.Partition} has no segment for offsets {Range(hole.Start, hole.End)}, "
               + "and consumers stop there. "
               + $"To give up the records before the hole, delete them up to offset {hole.End}.",
        .. report.Warnings,
    ];

    private static string Range(long start, long end) => $"{start} to {end - 1}";

    private static string Describe(PartitionReport partition)
    {
        string kept = partition.Start < partition.End
            ? $"offsets {Range(partition.Start, partition.End)} come back"
            : $"{(partition.IsTiered ? "nothing in the store" : "not tiered")}, so it is empty at offset {partition.End}";
        return $"{partition.Topic}-{partition.Partition}: {kept}; {Count(partition.Lost, "offset")} lost";
    }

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
            "Schemas", "Subjects", "Acls", "Quotas", "Warnings", "Refusals");
        return listing.Add(
            plan.OldClusterId,
            plan.BackedUpAtMs < 0 ? null : plan.BackedUpAtMs,
            plan.Cluster.Brokers,
            Partitions(report),
            Aborted(report),
            Offsets("Committed offsets", report.Offsets),
            report.Schemas,
            report.Subjects,
            plan.Cluster.Acls.Count,
            plan.Cluster.Quotas.Count,
            Warnings(report).ToArray(),
            refusals);
    }

    private static Listing Partitions(RestoreReport report)
    {
        var listing = new Listing("Partitions", "Topic", "Partition", "Tiered", "Start", "End", "Lost", "Holes");
        foreach (PartitionReport one in report.Partitions)
        {
            string[] holes = [.. one.Holes.Select(static hole => Range(hole.Start, hole.End))];
            listing.Add(one.Topic, one.Partition, one.IsTiered, one.Start, one.End, one.Lost, holes);
        }

        return listing;
    }

    private static Listing Aborted(RestoreReport report)
    {
        var listing = new Listing("Aborted, although they may have committed", "Topic", "Partition", "Producer Id", "First Offset");
        foreach (AbortReport open in report.Aborted)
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
