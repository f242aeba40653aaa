using System.CommandLine;
using Barnabas.Client;
using Barnabas.Tools.Mirroring.Clusters;
using Barnabas.Tools.Mirroring.Comparing;
using Barnabas.Tools.Mirroring.Copying;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Mirroring.Verbs;

/// <summary><c>barnabas mirror verify</c>: reads both clusters, and compares their committed records.</summary>
internal sealed class VerifyVerb(MirrorEnvironment environment) : MirrorVerb(environment)
{
    /// <summary>Few, because a compacted partition needs memory for each of its keys.</summary>
    private const int PartitionsAtOnce = 4;

    internal override string Name => "verify";

    internal override string Summary => "Compares the committed records of both clusters. Exits with 1 if they differ.";

    internal override string[] Examples => ["--bootstrap-server new:9092 --source old.properties --topics '.*'"];

    internal override IEnumerable<Option> Options => BothFlags;

    protected override bool OnlyReads(ParseResult parsed) => true;

    protected override async Task<int> RunAsync(Invocation run, MirrorSession session)
    {
        await using IMirrorSource source = await OpenSourceAsync(run).ConfigureAwait(false);
        Survey survey = (await Survey.TakeAsync(session, source, overrides: null).ConfigureAwait(false)).RequireTopics(source);

        // The copies are read first, so that a run cannot take them beyond the source.
        TopicPlan[] both = [.. survey.Plans.Where(static plan => plan is { Source: not null, Copy: not null })];
        var copies = await LogBounds.ReadAsync(session.Destination, both.Select(static plan => plan.Copy!)).ConfigureAwait(false);
        var originals = await LogBounds.ReadAsync(source, both.Select(static plan => plan.Source!)).ConfigureAwait(false);
        var listing = new Listing("Comparison", "Topic", "Equal records", "Not copied yet", "Differences");
        List<string> differences = [];
        foreach (TopicPlan plan in survey.Plans)
        {
            var results = new Result[Math.Max(plan.Source?.Leaders.Count ?? 0, plan.Copy?.Leaders.Count ?? 0)];
            await MirrorSession.ForEachAsync(
                [.. Enumerable.Range(0, results.Length)],
                async index => results[index] = await CompareAsync(session, source, plan, index, originals, copies).ConfigureAwait(false),
                PartitionsAtOnce).ConfigureAwait(false);
            string[] found = [.. results.Index().Where(static one => one.Item.Difference is not null).Select(one => $"{plan.Name}-{one.Index} differs: {one.Item.Difference}.")];
            listing.Add(plan.Name, results.Sum(static result => result.Equal), results.Sum(static result => result.Behind), found.Length);
            differences.AddRange(found);
        }

        run.Results.Show(listing, isWide: true);
        if (differences.Count > 0)
        {
            throw new ToolException(Few(differences));
        }

        run.Results.Tell("All that has been copied agrees with the source.");
        return 0;
    }

    private static async Task<Result> CompareAsync(
        MirrorSession session,
        IMirrorSource source,
        TopicPlan plan,
        int index,
        Dictionary<TopicPartition, LogBounds> originals,
        Dictionary<TopicPartition, LogBounds> copies)
    {
        bool isInSource = index < plan.Source?.Leaders.Count;
        if (!isInSource || !(index < plan.Copy?.Leaders.Count))
        {
            return new Result(0, 0, $"the {(isInSource ? "destination" : "source")} has no such partition");
        }

        var there = new LogSide(session, source, plan.Source!, index);
        var here = new LogSide(session, session.Destination, plan.Copy!, index);
        var (copyStart, copyEnd, _) = copies[here.Partition];
        var (sourceStart, sourceEnd, _) = originals[there.Partition];

        var comparison = new LogComparison(there, here, plan.IsCompacted) { ReadsAhead = true };
        string? difference = await comparison.FindDeletedEarlyAsync(sourceStart, Math.Min(copyStart, sourceEnd)).ConfigureAwait(false)
            ?? await comparison.FindDifferenceAsync(Math.Max(copyStart, sourceStart), Math.Min(copyEnd, sourceEnd)).ConfigureAwait(false);

        // A copy may be behind. A topic that has ended may be ahead instead.
        long behind = Math.Max(0, sourceEnd - Math.Max(copyEnd, sourceStart));
        if (plan.Copy!.Mirror is null ? behind > 0 : copyEnd > sourceEnd)
        {
            difference ??= $"the source ends at offset {sourceEnd}, but the copy at {copyEnd}";
        }

        return new Result(comparison.Shared, behind, difference);
    }

    private readonly record struct Result(long Equal, long Behind, string? Difference);
}
