using System.CommandLine;
using Barnabas.Client.Errors;
using Barnabas.Protocol.Copying;
using Barnabas.Protocol.Diagnostics;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Mirroring.Clusters;
using Barnabas.Tools.Mirroring.Copying;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Mirroring.Verbs;

/// <summary><c>barnabas mirror run</c>: copies until all its topics have ended, or it is stopped.</summary>
internal sealed class RunVerb(MirrorEnvironment environment) : MirrorVerb(environment)
{
    private const string NoStandby = "Nothing is being mirrored. To make this cluster a standby, run 'barnabas mirror rejoin --as-standby' first.";

    private SettingFlags _flags = new([], []);
    private long? _bytesPerSecond;
    private Dictionary<string, string> _warnings = [];

    internal override string Name => "run";

    internal override string Summary => "Copies topics and group offsets, and follows the source until finish or failover.";

    internal override string[] Examples =>
    [
        "--bootstrap-server new:9092 --source old.properties --topics '.*' --dry-run",
        "--bootstrap-server new:9092 --source old.properties --topics '.*' --throttle 50MB",
    ];

    internal override IEnumerable<Option> Options => [.. BothFlags, DryRun, Throttle, Config, FallbackConfig, ForgetConfig, Accept];

    private Option<bool> DryRun { get; } = Flags.Switch("--dry-run", "Shows what would be copied, and changes nothing.");

    private Option<string[]> Config { get; } = Flags.Texts("--config", "key=value", "A setting for all mirror topics, in place of the source's. Later runs keep it. May be repeated.");

    private Option<string[]> FallbackConfig { get; } = Flags.Texts(
        "--fallback-config", "key=value", "A setting only for the topics whose source hides it. May be repeated.");

    private Option<bool> ForgetConfig { get; } = Flags.Switch("--forget-config", "Lets the settings from an earlier --config follow the source again.");

    protected override bool OnlyReads(ParseResult parsed) => parsed.Has(DryRun);

    protected override void CheckFlags(Invocation run)
    {
        _bytesPerSecond = Units.Rate(run, Throttle);
        _flags = new SettingFlags(SettingsOf(run, Config), SettingsOf(run, FallbackConfig), run.Has(ForgetConfig));
        if (_flags.Overrides.ContainsKey(MirrorSetting.Key) || _flags.Fallbacks.ContainsKey(MirrorSetting.Key))
        {
            throw new UsageException($"{Config.Name} cannot set {MirrorSetting.Key}, because the mirror manages that setting.");
        }
    }

    protected override async Task<int> RunAsync(Invocation run, MirrorSession session)
    {
        await using IMirrorSource source = await OpenSourceAsync(run).ConfigureAwait(false);
        await session.Destination.RequireSupportAsync().ConfigureAwait(false);
        if (_flags.Overrides.Keys.Any(static key => key is "retention.ms" or "retention.bytes"))
        {
            run.Results.Tell("--config applies to all selected topics. While they are mirrored, they also lose the records that the source deletes.");
        }

        if (run.Has(DryRun))
        {
            return await PreviewAsync(run, session, source).ConfigureAwait(false);
        }

        await using var mirror = new Mirror(session, source, _flags, _bytesPerSecond);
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

    private static Dictionary<string, string> SettingsOf(Invocation run, Option<string[]> flag) =>
        KeyValuePairs.Parse(flag.Name, run.All(flag)).ToDictionary(static pair => pair.Key, static pair => Units.Expand(pair.Key, pair.Value));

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
        var topics = Unfinished(mirror);
        if (topics.Length > 0)
        {
            int partitions = topics.Sum(static plan => (plan.Source ?? plan.Copy)!.Leaders.Count);
            run.Results.Tell($"Copying {Wording.Count(topics.Length, "topic")} with {Wording.Count(partitions, "partition")}.");
            run.Results.Tell(Few(topics.Where(static plan => plan.IsOriginal).Select(static plan => $"{plan.Name} keeps its own settings and old records.")));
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
        else if (mirror.Topics.Plans.All(static plan => plan.Action == TopicAction.Ended))
        {
            await mirror.CompareAsync().ConfigureAwait(false);
            RequireNone(run, mirror.Differences, NoStandby);
        }

        RequireNone(run, mirror.Topics.Plans.Where(static plan => plan.Action == TopicAction.Refuse).SelectMany(static plan => TopicDifferences.Of(plan, null)));
        run.Results.Tell("Mirroring has ended, and the topics accept producers.");
        if (topics.Length == 0)
        {
            run.Results.Tell(NoStandby);
        }

        return 0;
    }

    /// <summary>Prints each warning when it appears, and when it has gone away.</summary>
    private void WarnOfNews(Invocation run, Mirror mirror)
    {
        var differences = mirror.Differences.Where(static one => one.Kind is not (DifferenceKind.Stale or DifferenceKind.Held));
        var others = mirror.Troubles.Concat(mirror.Holds.Select(static hold => hold.Message)).Concat(mirror.Topics.Warnings).Concat(mirror.Groups.Warnings);

        // A difference stays the same warning while the offsets in its message change.
        var warnings = differences.Select(static one => (Key: $"{one with { Message = "" }}", one.Message))
            .Concat(others.Select(static message => (Key: message, Message: message))).DistinctBy(static one => one.Key).ToDictionary();
        var appeared = warnings.Where(pair => !_warnings.ContainsKey(pair.Key)).Select(static pair => pair.Value);
        var gone = _warnings.Where(pair => !warnings.ContainsKey(pair.Key)).Select(static pair => $"No longer reported: {pair.Value}");
        Warn(run, appeared.Concat(gone).Distinct().Select(line => $"{run.Context.Time.GetUtcNow():u} {line}"));
        _warnings = warnings;
    }

    private async Task<int> PreviewAsync(Invocation run, MirrorSession session, IMirrorSource source)
    {
        var plans = (await Survey.TakeAsync(session, source, _flags).ConfigureAwait(false)).RequireTopics(source).Plans.ToArray();
        var topics = new TopicCopy(session, source, _flags);
        int?[] replicas = Array.ConvertAll(plans, static plan => plan.Copy?.ReplicationFactor);
        await MirrorSession.ForEachAsync([.. plans.Index().Where(static one => one.Item.Action == TopicAction.Create)], async one =>
        {
            TopicPlan plan = one.Item;
            try
            {
                replicas[one.Index] = await topics.CreateTopicAsync(plan, onlyValidates: true).ConfigureAwait(false);
            }
            catch (KafkaException e)
            {
                plans[one.Index] = plan.Refused(e.Message);
            }
        }).ConfigureAwait(false);

        var listing = new Listing("Plan", "Topic", "Action", "Partitions", "Cleanup policy", "Retention ms", "Replicas", "Source replicas", "Bytes");
        var sizeOf = await ((SourceClient)source).SizesAsync().ConfigureAwait(false);
        foreach (var (plan, factor) in plans.Zip(replicas))
        {
            listing.Add(
                plan.Name, $"{plan.Action}".ToLowerInvariant(), plan.Source?.Leaders.Count, Setting("cleanup.policy"), Setting("retention.ms"),
                factor, plan.Source?.ReplicationFactor, plan.Source is null ? null : sizeOf(plan.Source));

            string? Setting(string key) => plan.Changes.GetValueOrDefault(key) ?? plan.Copy?.Settings.GetValueOrDefault(key);
        }

        run.Results.Show(listing, isWide: true);
        run.Results.Tell(NotCopied);
        RequireNone(run, plans.Where(static plan => plan.Reason is not null).SelectMany(static plan => TopicDifferences.Of(plan, null)));
        return 0;
    }

    /// <summary>Tells how far the first copy is. Clients cannot learn the size of a range, so it counts offsets.</summary>
    private sealed class FirstCopy(int intervalMs)
    {
        private (long AtMs, long Lag, long Bytes)? _first;
        private long _toldMs;
        private bool _hasCaughtUp;
        private bool _isComplete;

        public IEnumerable<string> Describe(Mirror mirror, long nowMs)
        {
            var copies = mirror.Topics.Copies;
            MirrorProgress?[] reports = [.. copies.Select(static copy => copy.Report())];
            if (_isComplete || copies.Count == 0)
            {
                return [];
            }

            if (mirror.Written is not null && reports.All(static report => report is { WasComplete: true, Hold: null, NeedsKeyComparison: false }))
            {
                bool isNews = !_hasCaughtUp;
                _hasCaughtUp = true;
                _isComplete = mirror.Differences.All(static difference => difference.IsAccepted || difference.Kind == DifferenceKind.Stale);
                if (_isComplete)
                {
                    return ["The copy is complete, and follows the source."];
                }

                return isNews ? ["The mirror topics have caught up, but the destination differs from the source: see the warnings."] : [];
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
            string rate = Wording.Size((mirror.Bytes - first.Bytes) / seconds);
            string left = done > 0 ? $"about {Wording.Duration((long)Math.Ceiling(seconds * lag / done))}" : "an unknown time";
            return [$"Copied {Wording.Size(mirror.Bytes)}, {(int)(100.0 * done / first.Lag)} %, at {rate}/s. {Wording.Count(lag, "offset")} and {left} to go."];
        }
    }
}
