using System.CommandLine;
using Barnabas.Client.Errors;
using Barnabas.Protocol.Copying;
using Barnabas.Tools.Balancing;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Mirroring.Clusters;
using Barnabas.Tools.Mirroring.Copying;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Mirroring.Verbs;

/// <summary><c>barnabas mirror run</c>: copies until all its topics have ended, or it is stopped.</summary>
internal sealed class RunVerb(MirrorEnvironment environment) : MirrorVerb(environment)
{
    private Dictionary<string, string> _overrides = [];
    private long? _bytesPerSecond;
    private HashSet<string> _warnings = [];

    internal override string Name => "run";

    internal override string Summary => "Copies topics and group positions, and follows the source until the topics have ended.";

    internal override string[] Examples =>
    [
        "--bootstrap-server new:9092 --source old.properties --topics '.*' --dry-run",
        "--bootstrap-server new:9092 --source old.properties --topics '.*' --throttle 50MB",
    ];

    internal override IEnumerable<Option> Options => [.. BothFlags, DryRun, Throttle, Config];

    private Option<bool> DryRun { get; } = Flags.Switch("--dry-run", "Shows what would be copied, and changes nothing.");

    private Option<string?> Throttle { get; } = Flags.Text("--throttle", "rate", "Bytes per second to read from the source, such as 50MB (default: no limit).");

    private Option<string[]> Config { get; } = Flags.Texts("--config", "key=value", "A topic setting for the copies, in place of the source's. May be repeated.");

    protected override bool OnlyReads(ParseResult parsed) => parsed.Has(DryRun);

    protected override void CheckFlags(Invocation run)
    {
        _bytesPerSecond = Quantities.Rate(run, Throttle);
        _overrides = KeyValuePairs.Parse(Config.Name, run.All(Config)).ToDictionary(static pair => pair.Key, static pair => Units.Expand(pair.Key, pair.Value));
        if (_overrides.ContainsKey(MirrorSetting.Key))
        {
            throw new UsageException($"{Config.Name} cannot set {MirrorSetting.Key}, because the commands do.");
        }
    }

    protected override async Task<int> RunAsync(Invocation run, MirrorSession session)
    {
        await using IMirrorSource source = await OpenSourceAsync(run).ConfigureAwait(false);
        await session.Destination.RequireSupportAsync().ConfigureAwait(false);
        if (run.Has(DryRun))
        {
            return await PreviewAsync(run, session, source).ConfigureAwait(false);
        }

        await using var mirror = new Mirror(session, source, _overrides, _bytesPerSecond);
        try
        {
            await mirror.StartAsync().ConfigureAwait(false);
            return await FollowAsync(run, session, mirror).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (run.Cancellation.IsCancellationRequested)
        {
            run.Results.Tell("Stopped. Run the command again to continue.");
            return 0;
        }
    }

    private static TopicPlan[] Unfinished(Mirror mirror) =>
        [.. mirror.Topics.Plans.Where(static plan => plan.Action is not (TopicAction.Ended or TopicAction.Refuse))];

    /// <summary>Does not ask the source, which may be gone after a failover.</summary>
    private static async Task<bool> HasEndedAsync(MirrorSession session, Mirror mirror)
    {
        if (mirror.Topics.Copies.Any(static copy => copy.Cursor is not null))
        {
            return false;
        }

        try
        {
            var topics = (await ClusterFacts.ReadAsync(session.Destination, session.IsSelected).ConfigureAwait(false)).Topics;
            return topics.Values.Any(static topic => topic.HasEnded)
                && Unfinished(mirror).All(plan => topics.GetValueOrDefault(plan.Name) is { HasEnded: true });
        }
        catch (KafkaException)
        {
            // The survey reports this error.
            return false;
        }
    }

    private async Task<int> FollowAsync(Invocation run, MirrorSession session, Mirror mirror)
    {
        if (Unfinished(mirror) is { Length: > 0 } topics)
        {
            int partitions = topics.Sum(static plan => (plan.Source ?? plan.Copy)!.Leaders.Count);
            run.Results.Tell($"Copying {Counted.Of(topics.Length, "topic")} with {Counted.Of(partitions, "partition")}.");
            var first = new FirstCopy(session.Timing.RoundMs);
            do
            {
                await run.Out.FlushAsync(run.Cancellation).ConfigureAwait(false);
                while (!await mirror.StepAsync().ConfigureAwait(false))
                {
                    await session.TickAsync().ConfigureAwait(false);
                }

                WarnOfNews(run, mirror);
                run.Results.Tell(first.Describe(mirror, session.Clock.Now.ElapsedMs));
            }
            while (!await HasEndedAsync(session, mirror).ConfigureAwait(false));
        }

        var refusals = Few(mirror.Topics.Plans.Where(static plan => plan.Action == TopicAction.Refuse).Select(static plan => plan.Reason!));
        if (refusals.Count > 0)
        {
            throw new ToolException(refusals);
        }

        run.Results.Tell("All topics have ended.");
        return 0;
    }

    /// <summary>Prints each warning once, until it has gone away.</summary>
    private void WarnOfNews(Invocation run, Mirror mirror)
    {
        List<string> warnings = [.. mirror.Troubles];
        foreach (PartitionCopy copy in mirror.Topics.Copies)
        {
            if (copy.Hold is { } hold)
            {
                warnings.Add(CopyState.Held(copy.Plan.Reason is null ? $"{copy.Partition}" : copy.Partition.Topic, hold));
            }

            if (copy.Report() is { Missed: > 0 } progress)
            {
                warnings.Add(CopyState.Missed($"{copy.Partition}", progress.Missed));
            }
        }

        warnings.AddRange(mirror.Groups.Active.Select(static group => $"The group {group} has members here, so its positions are not copied."));
        Warn(run, warnings.Except(_warnings));
        _warnings = [.. warnings];
    }

    private async Task<int> PreviewAsync(Invocation run, MirrorSession session, IMirrorSource source)
    {
        var plans = (await Survey.TakeAsync(session, source, _overrides).ConfigureAwait(false)).RequireTopics(source).Plans.ToArray();
        await MirrorSession.ForEachAsync([.. plans.Index().Where(static one => one.Item.Action == TopicAction.Create)], async one =>
        {
            TopicPlan plan = one.Item;
            try
            {
                await session.Destination.CreateTopicAsync(plan.Name, plan.Source!.Leaders.Count, plan.Changes, onlyValidates: true).ConfigureAwait(false);
            }
            catch (KafkaException e)
            {
                plans[one.Index] = plan.Refused(e.Message);
            }
        }).ConfigureAwait(false);

        var listing = new Listing("Plan", "Topic", "Action", "Partitions", "Cleanup policy", "Retention ms");
        foreach (TopicPlan plan in plans)
        {
            listing.Add(plan.Name, $"{plan.Action}".ToLowerInvariant(), plan.Source?.Leaders.Count, Setting("cleanup.policy"), Setting("retention.ms"));

            string? Setting(string key) => plan.Changes.GetValueOrDefault(key) ?? plan.Copy?.Settings.GetValueOrDefault(key);
        }

        run.Results.Show(listing, isWide: true);
        run.Results.Tell(NotCopied);
        var errors = Few(plans.Where(static plan => plan.Reason is not null).Select(static plan =>
            plan.Action == TopicAction.Hold ? CopyState.Held(plan.Name, plan.Reason!) : plan.Reason!));
        return errors.Count == 0 ? 0 : throw new ToolException(errors);
    }

    /// <summary>Tells how far the first copy is. Clients cannot learn the size of a range, so it counts offsets.</summary>
    private sealed class FirstCopy(int intervalMs)
    {
        private (long AtMs, long Lag, long Bytes)? _first;
        private long _toldMs;
        private bool _isComplete;

        public IEnumerable<string> Describe(Mirror mirror, long nowMs)
        {
            var copies = mirror.Topics.Copies;
            MirrorProgress?[] reports = [.. copies.Select(static copy => copy.Report())];
            if (_isComplete || copies.Count == 0)
            {
                return [];
            }

            _isComplete = mirror.Written is not null && reports.All(static report => report is { WasComplete: true, Hold: null });
            if (_isComplete)
            {
                return ["The copy is complete, and follows the source."];
            }

            long lag = reports.Sum(static report => report is { Hold: null } ? report.Lag : 0);
            _first ??= lag > 0 ? (nowMs, lag, mirror.Bytes) : null;
            if (lag == 0 || _first is not { } first || nowMs - Math.Max(first.AtMs, _toldMs) < intervalMs / 2)
            {
                return [];
            }

            _toldMs = nowMs;
            double seconds = (nowMs - first.AtMs) / 1000.0;
            long done = Math.Max(0, first.Lag - lag);
            string rate = TableListing.Bytes((mirror.Bytes - first.Bytes) / seconds);
            string left = done > 0 ? $"about {Duration((long)Math.Ceiling(seconds * lag / done))}" : "an unknown time";
            return [$"Copied {TableListing.Bytes(mirror.Bytes)}, {(int)(100.0 * done / first.Lag)} %, at {rate}/s. {Counted.Of(lag, "offset")} and {left} to go."];
        }
    }
}
