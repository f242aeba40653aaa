using Barnabas.Metadata.Status;
using Barnabas.Operations.Status;
using Barnabas.Operations.Topics;
using Barnabas.Protocol.Diagnostics;
using Barnabas.Tools.Presenting;

namespace Barnabas.Tools.Clusters;

/// <summary>Writes a cluster's problems for people and as JSON. Stateless.</summary>
internal static class StatusText
{
    public static Listing ListingOf(IEnumerable<Problem> problems)
    {
        var listing = new Listing("Problems", "Code", "Severity", "Text", "Since", "Nodes", "Topics", "Partitions", "Details", "Fix");
        foreach (Problem problem in problems)
        {
            string[] topics = [.. problem.Topics];
            int partitions = problem.Partitions.Count(static partition => partition.Index >= 0);
            listing.Add(problem.Code, problem.Severity, problem.Text, SinceOf(problem), problem.Nodes, topics, partitions, problem.Details, problem.Fix);
        }

        return listing;
    }

    public static Listing ListingOf(IEnumerable<Notice> notices) => notices.Aggregate(
        new Listing("Notices", "Code", "Text", "Fix"), static (listing, notice) => listing.Add(notice.Code, notice.Text, notice.Fix));

    public static IEnumerable<string> SummaryOf(ClusterStatus status)
    {
        var brokers = status.Facts.Brokers;
        string controller = status.Controller switch
        {
            { IsMissing: true } => "none",
            { Id: { } id } => $"node {id}",
            _ => "unknown",
        };
        yield return $"Brokers     {brokers.Count(static broker => broker.Value == BrokerState.Up)} of {brokers.Count} up";
        yield return $"Controller  {controller}{(status.Facts.Voters is { Count: > 0 } voters ? $" ({StatusWords.Named("voter", voters)})" : "")}";
        var partitions = status.Topics.ToLookup(static topic => InternalTopic.Is(topic.Key), static topic => topic.Value);
        string inside = partitions.Contains(true) ? $", and {partitions[true].Count()} internal with {partitions[true].Sum()}" : "";
        yield return $"Topics      {partitions[false].Count()}, with {Wording.Count(partitions[false].Sum(), "partition")}{inside}";
        yield return "Backup      " + status switch
        {
            { BackupAgeMs: { } ageMs } => $"{ageMs / 1000} s old",
            { HasBackup: true } => "no restore point is known yet",
            { HasAllReports: true } => "not configured",
            _ => "unknown",
        };
        if (status.HasMirrors)
        {
            yield return $"Mirror      {(status.MirrorAgeMs is { } behindMs ? $"{behindMs / 1000} s old" : "of unknown age")}";
        }
    }

    /// <summary>Writes the problems, the notices, what was not checked, and the verdict as the last line.</summary>
    public static void Write(TextWriter writer, ClusterStatus status)
    {
        foreach (Problem problem in status.Problems)
        {
            writer.WriteLine();
            writer.WriteLine($"{problem.Severity.ToUpperInvariant()} {problem.Code}: {problem.Text}");
            WriteField(writer, "Affects", [problem.Affected]);
            WriteField(writer, "Since", [SinceOf(problem)]);
            WriteField(writer, "Details", problem.Details);
            WriteField(writer, "Fix", [problem.Fix]);
        }

        foreach (Notice notice in status.Notices)
        {
            writer.WriteLine();
            writer.WriteLine($"NOTICE {notice.Code}: {notice.Text}");
            WriteField(writer, "Fix", [notice.Fix]);
        }

        writer.WriteLine();
        foreach (string gap in status.Unchecked)
        {
            writer.WriteLine($"NOT CHECKED {gap}");
        }

        writer.WriteLine(status switch
        {
            { Problems.Count: > 0 and var count } => $"{Wording.Count(count, "problem")}.",
            { Unchecked.Count: > 0 } => "The cluster's health is unknown: no problem was found, but not everything could be checked.",
            _ => "No problems.",
        });
    }

    private static string? SinceOf(Problem problem) => problem.SinceMs is { } sinceMs ? StatusWords.Time(sinceMs) : null;

    private static void WriteField(TextWriter writer, string name, IEnumerable<string?> lines)
    {
        foreach (var (index, line) in lines.Where(static line => !string.IsNullOrEmpty(line)).Index())
        {
            writer.WriteLine($"  {(index == 0 ? name : ""),-8} {line}");
        }
    }
}
