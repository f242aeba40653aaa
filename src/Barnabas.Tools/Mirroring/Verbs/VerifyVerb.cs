using System.CommandLine;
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
        var listing = new Listing("Comparison", "Topic", "Equal records", "Not copied yet", "Differences");
        List<string> differences = [];
        foreach (TopicPlan plan in survey.Plans)
        {
            var results = new Result[Math.Max(plan.Source?.Leaders.Count ?? 0, plan.Copy?.Leaders.Count ?? 0)];
            await MirrorSession.ForEachAsync(
                [.. Enumerable.Range(0, results.Length)],
                async index => results[index] = await CompareAsync(session, source, plan, index).ConfigureAwait(false),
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

    private static async Task<Result> CompareAsync(MirrorSession session, IMirrorSource source, TopicPlan plan, int index)
    {
        bool isInSource = index < plan.Source?.Leaders.Count;
        if (!isInSource || !(index < plan.Copy?.Leaders.Count))
        {
            return new Result(0, 0, $"the {(isInSource ? "destination" : "source")} has no such partition");
        }

        // The copy's end is read first, so that a run cannot take it beyond the source's.
        var there = new LogSide(session, source, plan.Source!, index);
        var here = new LogSide(session, session.Destination, plan.Copy!, index);
        long copyEnd = await here.BoundAsync(LogBound.StableEnd).ConfigureAwait(false);
        long sourceEnd = await there.BoundAsync(LogBound.StableEnd).ConfigureAwait(false);
        long copyStart = await here.BoundAsync(LogBound.Start).ConfigureAwait(false);
        long sourceStart = await there.BoundAsync(LogBound.Start).ConfigureAwait(false);

        var comparison = new LogComparison(there, here, plan.IsCompacted) { ReadsAhead = true };
        string? difference = await FindDeletedEarlyAsync(there, here, sourceStart, Math.Min(copyStart, sourceEnd)).ConfigureAwait(false)
            ?? await comparison.FindDifferenceAsync(Math.Max(copyStart, sourceStart), Math.Min(copyEnd, sourceEnd)).ConfigureAwait(false);

        // A copy may be behind. A topic that has ended may be ahead instead.
        long behind = Math.Max(0, sourceEnd - Math.Max(copyEnd, sourceStart));
        if (plan.Copy!.Mirror is null ? behind > 0 : copyEnd > sourceEnd)
        {
            difference ??= $"the source ends at offset {sourceEnd}, but the copy at {copyEnd}";
        }

        return new Result(comparison.Shared, behind, difference);
    }

    /// <summary>The copy has other segments, so its retention may be ahead. But it must not delete what its settings keep.</summary>
    private static async Task<string?> FindDeletedEarlyAsync(LogSide source, LogSide copy, long from, long to)
    {
        if (copy.Topic.AllowsDeletion && copy.Topic.Number("retention.bytes") >= 0)
        {
            return null;
        }

        long? retentionMs = copy.Topic.AllowsDeletion ? copy.Topic.Number("retention.ms") : null;
        long oldestKeptMs = retentionMs is >= 0 and { } ms ? copy.Session.Clock.Now.WallMs - ms : long.MinValue;
        using var scan = new RecordScan(source, from, to);
        while (await scan.NextAsync().ConfigureAwait(false) is { } record)
        {
            if (record.Timestamp >= oldestKeptMs)
            {
                return $"the copy no longer has the record at offset {record.Offset}";
            }
        }

        return null;
    }

    private readonly record struct Result(long Equal, long Behind, string? Difference);
}
