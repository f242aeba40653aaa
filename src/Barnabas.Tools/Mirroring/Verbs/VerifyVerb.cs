using System.CommandLine;
using Barnabas.Protocol.Diagnostics;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Mirroring.Clusters;
using Barnabas.Tools.Mirroring.Comparing;
using Barnabas.Tools.Mirroring.Copying;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Mirroring.Verbs;

/// <summary><c>barnabas mirror verify</c>: reads both clusters, and compares their committed records.</summary>
internal sealed class VerifyVerb(MirrorEnvironment environment) : MirrorVerb(environment)
{
    internal override string Name => "verify";

    internal override string Summary => "Compares the topics, committed records and group offsets of both clusters. Exits with 1 if they differ.";

    internal override string[] Examples => ["--bootstrap-server new:9092 --source old.properties --topics '.*'"];

    internal override IEnumerable<Option> Options => [.. BothFlags, Accept, Throttle];

    protected override bool OnlyReads(ParseResult parsed) => true;

    protected override async Task<int> RunAsync(Invocation run, MirrorSession session)
    {
        var throttle = new ReadThrottle(session.Clock, Units.Rate(run, Throttle));
        await using IMirrorSource source = await OpenSourceAsync(run).ConfigureAwait(false);
        Survey survey = (await Survey.TakeAsync(session, source, flags: null).ConfigureAwait(false)).RequireTopics(source);
        var gate = new Lock();
        long total = 0;
        long toldMs = session.Clock.Now.ElapsedMs;
        var comparison = new MirrorComparison(session with { Throttle = throttle, OnRead = Count }, source);
        var result = await comparison.CompareAsync(survey.Plans, ComparedRecords.All).ConfigureAwait(false);
        var logs = result.Logs.ToLookup(static log => log.Pair.Plan.Name);
        var failures = result.Differences.Where(static difference => !difference.IsAccepted).ToLookup(static difference => difference.Topic);
        var listing = new Listing("Comparison", "Topic", "Equal records", "Not copied yet", "Differences");
        foreach (string name in survey.Plans.Select(static plan => plan.Name))
        {
            listing.Add(name, logs[name].Sum(static log => log.EqualRecords), logs[name].Sum(static log => log.Pair.Behind), failures[name].Count());
        }

        run.Results.Show(listing, isWide: true);
        RequireNone(run, result.Differences);
        run.Results.Tell($"The destination agrees with the source{(result.Differences.Count > 0 ? ", apart from the warnings" : "")}.");
        return 0;

        void Count(LogSide side, int bytes)
        {
            Moment now = session.Clock.Now;
            lock (gate)
            {
                total += side.IsSource ? bytes : 0;
                if (now.ElapsedMs - toldMs >= session.Timing.RoundMs)
                {
                    toldMs = now.ElapsedMs;
                    Warn(run, [$"Compared {Wording.Size(total)} so far."]);
                }
            }
        }
    }
}
