using System.CommandLine;
using System.Globalization;
using Barnabas.Client;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Offsets;
using Barnabas.Operations.Offsets;
using Barnabas.Operations.Plans;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Running;
using Barnabas.Tools.Topics;

namespace Barnabas.Tools.Groups.Verbs;

/// <summary><c>barnabas groups seek</c>.</summary>
internal sealed class SeekGroupVerb : Tool
{
    internal override string Name => "seek";

    internal override string Summary => "Moves the offsets of a group without members. On a terminal, asks first if that skips or repeats records.";

    internal override string[] Examples =>
        ["billing --to start", "billing --to 2h ago --topic orders", "billing --to 42 --topic orders -p 3", "billing --by -100"];

    internal override IEnumerable<Option> Options => [To, By, Topic, Partition, DryRun, Confirmation.Yes, .. Connection.All];

    internal override IEnumerable<Argument> Arguments => [Group, Ago];

    private Connection Connection =>
        field ??= new Connection { HasDefaults = true, ReportsResult = true, OnlyReads = parsed => parsed.Has(DryRun) };

    private Confirmation Confirmation => field ??= new Confirmation(Connection);

    private Argument<string> Group { get; } = Flags.Word("group", "Its name.");

    /// <summary>Spares the quotes around "2h ago".</summary>
    private Argument<string> Ago { get; } = new Argument<string>("ago") { Arity = ArgumentArity.ZeroOrOne, Hidden = true }.AcceptOnlyFromAmong("ago");

    private Option<string?> To { get; } = Flags.Text("--to", "place", "start, end, an offset, a while ago such as 2h ago, or a time such as 2026-01-31T12:00 (UTC).");

    private Option<long?> By { get; } = Flags.LongNumber("--by", "n", "Moves each offset by this number instead; back if it is negative.");

    private Option<string?> Topic { get; } = Flags.Text("--topic", "topic", "Only this topic (default: all that the group reads). A new group needs it.");

    private Option<int?> Partition { get; } = Flags.Number("--partition", "n", "Only this partition.").Or("-p");

    private Option<bool> DryRun { get; } = Flags.Switch("--dry-run", "Only shows the new offsets.");

    internal override string RightsOf(Invocation run) => $"Read on the group {run.Get(Group)} and on its topics";

    internal override async Task<int> RunAsync(Invocation run)
    {
        SeekTarget target = TargetOf(run);
        await using var admin = await run.OpenAdminAsync(Connection).ConfigureAwait(false);
        GroupProgress group = await GroupProgress.FindAsync(run, admin, run.Get(Group), guess => AcceptNew(run, guess)).ConfigureAwait(false);
        if (group.HasWorkers)
        {
            throw new ToolException(
                $"{group.Name} is a group of workers ({group.Listing.ProtocolType}), which has no offsets. For the groups of consumers, see 'barnabas groups list'.");
        }

        var offsets = group.Rows!.ToDictionary(static row => row.Partition, static row => row.Offset);
        TopicPartition[] partitions = await PartitionsAsync(run, admin, [.. offsets.Keys]).ConfigureAwait(false);
        if (target.To == SeekTarget.Kind.Shift && Array.FindAll(partitions, id => offsets.GetValueOrDefault(id) is not null) is [_, ..] movable)
        {
            partitions = movable;
        }

        var seek = new GroupSeek(admin, new ListOffsetsOptions(), run.Cancellation);
        SeekStep[] steps = await seek.PlanAsync(partitions, _ => target, offsets).ConfigureAwait(false);
        if (target.To == SeekTarget.Kind.Offset)
        {
            CheckOffset(steps);
        }

        steps = group.IsQueue ? await seek.OfQueueAsync(group.Name, steps).ConfigureAwait(false) : steps;
        if (!run.Has(DryRun))
        {
            steps = await CommitAsync(run, seek, group, steps).ConfigureAwait(false);
        }

        string effect = SeekText.EffectOf(steps);
        run.Results.Show(SeekText.ListingOf(steps), isWide: false);
        run.Report(group.Name, run.Has(DryRun) ? $"would {effect}. Nothing was changed" : $"will {effect}");
        return 0;
    }

    /// <summary>Commits the steps' offsets once the user has agreed, and returns the steps as they were last reviewed.</summary>
    private async Task<SeekStep[]> CommitAsync(Invocation run, GroupSeek seek, GroupProgress group, SeekStep[] steps)
    {
        var wanted = steps.ToDictionary(static step => step.Partition, static step => step.To);
        await Confirmation.RunAsync(run, () => Task.FromResult(PlanOfSteps()), ApplyAsync).ConfigureAwait(false);
        return steps;

        // A rewind loses nothing, so a script needs no --yes for it.
        Plan PlanOfSteps() => Plan.Of($"makes {group.Name} {SeekText.EffectOf(steps)}", SeekStep.StakesOf(steps)) with
        {
            DestroysNow = SeekText.Skipped(steps) > 0 || (SeekText.Repeated(steps) > 0 && run.Context.IsInputTerminal),
        };

        async Task ApplyAsync(Stakes? shown)
        {
            if (shown is not null)
            {
                steps = await seek.ReviewAsync(group.Name, group.IsQueue, wanted).ConfigureAwait(false);
                PlanOfSteps().RequireWithin(shown);
            }

            await seek.ApplyAsync(group.Name, group.IsQueue, wanted).ConfigureAwait(false);
        }
    }

    private SeekTarget TargetOf(Invocation run)
    {
        if (run.Get(By) is { } shift)
        {
            run.Refuse(By.Name, To);
            return new SeekTarget(SeekTarget.Kind.Shift, shift);
        }

        return run.Require(To) switch
        {
            "start" => new SeekTarget(SeekTarget.Kind.Earliest),
            "end" => new SeekTarget(SeekTarget.Kind.Latest),
            var text when run.Get(Ago) is null && long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long offset) =>
                new SeekTarget(SeekTarget.Kind.Offset, offset),
            var text when run.Get(Ago) is null && long.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out _) =>
                throw new UsageException($"{To.Name} is '{text}', but an offset has no sign. For a relative move, write {By.Name} {text}."),
            var time => new SeekTarget(SeekTarget.Kind.Time, TimeArguments.Past(To.Name, time, run.Context.NowMs, "start", "end", "an offset")),
        };
    }

    /// <summary>The name may be misspelt, so the user learns that it is new.</summary>
    private void AcceptNew(Invocation run, string guess)
    {
        if (!run.Has(Topic) || run.Has(By))
        {
            throw new ToolException([guess, $"To give a new group its starting point, use {To.Name}, and add {Topic.Name}."]);
        }

        run.Context.Error.WriteLine($"{run.Get(Group)} is a new consumer group. {guess}");
    }

    private async Task<TopicPartition[]> PartitionsAsync(Invocation run, IAdminClient admin, TopicPartition[] committed)
    {
        if (!run.Has(Topic) && !run.Has(Partition) && committed is not [])
        {
            return committed;
        }

        string topic = run.Get(Topic) ?? committed.Select(static id => id.Topic).Distinct().ToArray() switch
        {
            [var only] => only,
            [] => throw new UsageException($"{run.Get(Group)} has no offsets: name a topic with {Topic.Name}."),
            _ => throw new UsageException($"{run.Get(Group)} reads several topics: name one with {Topic.Name}."),
        };
        return await KnownTopic.PartitionsAsync(run, admin, topic, run.Get(Partition)).ConfigureAwait(false);
    }

    private void CheckOffset(SeekStep[] steps)
    {
        if (steps is not [var step])
        {
            throw new UsageException($"Each partition has its own offsets: add {Partition.Name}.");
        }

        if (step.To != step.Wanted)
        {
            throw new ToolException($"{step.Partition} has no offset {step.Wanted}: it starts at {step.Start}, and ends at {step.End}.");
        }
    }
}
