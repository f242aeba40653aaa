using System.CommandLine;
using Barnabas.Client;
using Barnabas.Client.Administration.Offsets;
using Barnabas.Operations.Offsets;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;
using Barnabas.Tools.Topics;

namespace Barnabas.Tools.Groups.Verbs;

/// <summary><c>barnabas groups seek</c>.</summary>
internal sealed class SeekGroupVerb : Tool
{
    internal override string Name => "seek";

    internal override string Summary => "Moves the offsets of a group without members, and asks first if that skips records.";

    internal override string[] Examples => ["billing --to start", "billing --to 2h ago --topic orders"];

    internal override IEnumerable<Option> Options => [To, Topic, DryRun, Confirmation.Yes, .. Connection.All];

    internal override IEnumerable<Argument> Arguments => [Group, Ago];

    private Connection Connection => field ??= new Connection { HasDefaults = true, OnlyReads = parsed => parsed.Has(DryRun) };

    private Confirmation Confirmation => field ??= new Confirmation(Connection);

    private Argument<string> Group { get; } = Flags.Word("group", "Its name.");

    /// <summary>Spares the quotes around "2h ago".</summary>
    private Argument<string> Ago { get; } = new Argument<string>("ago") { Arity = ArgumentArity.ZeroOrOne, Hidden = true }.AcceptOnlyFromAmong("ago");

    private Option<string?> To { get; } = Flags.Text("--to", "place", "start, end, a while ago such as 2h ago, or a time such as 2026-01-31T12:00 (UTC).");

    private Option<string?> Topic { get; } = Flags.Text("--topic", "topic", "Only this topic (default: all that the group reads).");

    private Option<bool> DryRun { get; } = Flags.Switch("--dry-run", "Only shows the new offsets.");

    internal override async Task<int> RunAsync(Invocation run)
    {
        SeekTarget target = run.Require(To) switch
        {
            "start" => new SeekTarget(SeekTarget.Kind.Earliest),
            "end" => new SeekTarget(SeekTarget.Kind.Latest),
            var time => new SeekTarget(SeekTarget.Kind.Time, TimeArguments.Past(To.Name, time, run.Context.NowMs, "start", "end")),
        };
        await using var admin = await run.OpenAdminAsync(Connection).ConfigureAwait(false);
        GroupProgress group = await GroupProgress.OfAsync(run, admin, run.Get(Group)).ConfigureAwait(false);
        var offsets = group.Rows!.ToDictionary(static row => row.Partition, static row => row.Offset);
        TopicPartition[] partitions = run.Get(Topic) is { } topic ? await KnownTopic.PartitionsAsync(run, admin, topic).ConfigureAwait(false) : [.. offsets.Keys];
        if (partitions is [])
        {
            throw new UsageException($"{group.Name} has no offsets: name a topic with {Topic.Name}.");
        }

        var seek = new GroupSeek(admin, new ListOffsetsOptions(), run.Cancellation);
        SeekStep[] steps = await seek.PlanAsync(partitions, _ => target, offsets).ConfigureAwait(false);
        if (!run.Has(DryRun))
        {
            if (steps.Sum(static step => Math.Max(step.Change ?? step.To - step.Start, 0)) is > 0 and var skipped)
            {
                await Confirmation.RequireAsync(run, $"makes {group.Name} skip {Counted.Of(skipped, "record")}").ConfigureAwait(false);
            }

            await seek.ApplyAsync(group.Name, group.IsQueue, steps.ToDictionary(static step => step.Partition, static step => step.To)).ConfigureAwait(false);
        }

        var listing = new Listing("Offsets", "Topic", "Partition", "From", "To");
        Array.ForEach(steps, step => listing.Add(step.Partition.Topic, step.Partition.Partition, step.From, step.To));
        run.Results.Show(listing, isWide: false);
        return 0;
    }
}
