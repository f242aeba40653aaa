using System.CommandLine;
using System.Globalization;
using Barnabas.Client.Administration;
using Barnabas.Client.Redriving;
using Barnabas.Operations.Filters;
using Barnabas.Protocol.Diagnostics;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;
using Barnabas.Tools.Schemas;

namespace Barnabas.Tools.Redriving;

/// <summary><c>barnabas redrive</c>: puts the dead letters of a hosted consumer back.</summary>
internal sealed class RedriveTool : Tool
{
    public RedriveTool() => Connection = new Connection { HasDefaults = true, Registry = Registry };

    internal override string Name => "redrive";

    internal override string Summary => "Puts the records of a dead-letter topic back, so that their consumer tries them again.";

    internal override string[] Examples =>
    [
        "--bootstrap-server localhost:9092 --topic orders.billing.dead-letter --dry-run",
        "--bootstrap-server localhost:9092 --topic orders.billing.dead-letter --execute",
        "--bootstrap-server localhost:9092 --topic orders.billing.dead-letter --filter key=order-17 --execute",
    ];

    internal override IEnumerable<Option> Options => [.. Connection.All, Topic, To, Filter, Records, Again, StartOver, Registry, IncludeOld, DryRun, Execute];

    private Connection Connection { get; }

    private Option<string?> Topic { get; } = Flags.Text("--topic", "topic", "The dead-letter topic.");

    private Option<string?> To { get; } =
        Flags.Text("--to", "topic", "The topic to put all records into, whatever their headers say (default: the consumer's redrive topic).");

    private Option<string[]> Filter { get; } = Flags.Texts(
        "--filter", "conditions", "Only records that match, as in the console: any text, key=alice or .total>100. If repeated, all must match.");

    private Option<string[]> Records { get; } =
        Flags.List("--records", "partition:offset", "Only these dead letters, such as 0:17 2:40.");

    private Option<bool> Again { get; } = Flags.Switch("--again", "Also takes records that were put back before, so they are handled once more.");

    private Option<bool> StartOver { get; } = Flags.Switch("--start-over", "With --again, does not continue the same repeat where it has stopped.");

    private Option<string?> Registry { get; } =
        Flags.Text("--schema-registry", "url", "Decodes records for --filter (default: the cluster's registry).");

    private Option<bool> IncludeOld { get; } = Flags.Switch("--include-old", "Continues even if it is no longer known whether old records were put back before.");

    private Option<bool> DryRun { get; } = Flags.Switch("--dry-run", "Shows the records that would be put back, and changes nothing.");

    private Option<bool> Execute { get; } = Flags.Switch("--execute", "Puts the records back.");

    internal override async Task<int> RunAsync(Invocation run)
    {
        string topic = run.Require(Topic);
        run.RequireOneOf(DryRun, Execute);
        if (run.Has(StartOver) && !run.Has(Again))
        {
            throw new UsageException($"{StartOver.Name} needs {Again.Name}.");
        }

        var options = await Connection.AdminOptionsAsync(run.Parsed, run.Context, run.Cancellation).ConfigureAwait(false);
        await using AdminClient admin = new(options);
        using ToolRegistry? registry = !run.Has(Filter)
            ? null
            : ToolRegistry.Named(run, Connection, new()) ?? await LocalRegistry.FindUsedAsync(run, admin).ConfigureAwait(false);
        Redrive redrive = new(admin, options, topic) { Choice = ChoiceOf(run, registry) };
        RedrivePlan plan = await redrive.PlanAsync(run.Cancellation).ConfigureAwait(false);
        Show(run, plan);
        ReportLeftOut(run, plan, redrive.Choice);
        if (plan.Records > 0)
        {
            await PutBackAsync(run, redrive, plan).ConfigureAwait(false);
        }

        if (plan.Offline is not [])
        {
            throw new ToolException($"Left out the dead letters of {Wording.Count(plan.Offline.Length, "partition")} without a reachable leader: "
                + $"{string.Join(", ", plan.Offline)}. Run the command again when 'barnabas topics describe {topic}' shows their leaders.");
        }

        if (plan.Records == 0)
        {
            run.Results.Tell($"No {(redrive.Choice.IsPartial ? "chosen " : "")}records of {topic} are waiting to be put back.");
        }

        return 0;
    }

    private static void Show(Invocation run, RedrivePlan plan)
    {
        Listing listing = new("Dead letters", "Records", "Failure", "Named topic");
        List<string> lines = [];
        foreach (var (failure, topic, records) in plan.Kinds)
        {
            listing.Add(records, failure, topic);
            lines.Add($"{Wording.Count(records, "record")} for {topic}: {failure}");
        }

        run.Results.Show(listing, writer => lines.ForEach(writer.WriteLine));
    }

    private static (int Partition, long Offset) PlaceOf(string text) => text.Split(':') is [var partition, var offset]
        && int.TryParse(partition, NumberStyles.None, CultureInfo.InvariantCulture, out int index)
        && long.TryParse(offset, NumberStyles.None, CultureInfo.InvariantCulture, out long number)
            ? (index, number)
            : throw new UsageException($"--records has '{text}': write a partition and an offset, such as 0:17.");

    private static void ReportLeftOut(Invocation run, RedrivePlan plan, RedriveChoice choice)
    {
        if (plan.ContinuesRepeat)
        {
            run.Context.Error.WriteLine("The same repeat has stopped early before, so this one continues there. --start-over begins at its first record.");
        }

        if (choice.Offsets?.Sum(static offsets => offsets.Count()) - plan.Records - plan.WithoutCopy is > 0 and long missing)
        {
            run.Context.Error.WriteLine(
                $"Left out {missing} of --records: put back before (see --again), not in the topic, or not matching --filter.");
        }

        if (plan.WithoutCopy > 0)
        {
            string message = $"Left out {Wording.Count(plan.WithoutCopy, "dead letter")} without a copy of the failed record. "
                + "The __dlq.errors headers say where to find the original.";
            run.Context.Error.WriteLine(plan.Records > 0 ? message : throw new ToolException(message));
        }
    }

    private async Task PutBackAsync(Invocation run, Redrive redrive, RedrivePlan plan)
    {
        string target = TargetOf(run, plan);
        if (run.Has(DryRun))
        {
            await redrive.CheckTargetAsync(target, run.Cancellation).ConfigureAwait(false);
            run.Results.Tell($"--execute would put {Wording.Count(plan.Records, "record")} into {target}.");
            return;
        }

        try
        {
            await redrive.RunAsync(plan.Ends, target, run.Cancellation).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (run.Cancellation.IsCancellationRequested)
        {
            string advice = run.Has(StartOver) ? $"To continue, run the command without {StartOver.Name}." : "Run the command again to continue.";
            run.Context.Error.WriteLine($"Stopped after {Wording.Count(redrive.Copied, "record")}. {advice}");
            throw;
        }

        run.Results.Tell($"Put {Wording.Count(redrive.Copied, "record")} into {target}.");
    }

    private RedriveChoice ChoiceOf(Invocation run, ToolRegistry? registry)
    {
        var matcher = new RecordMatcher(new RecordFilter(run.All(Filter), key: null), () => registry?.Call, run.Context.Time, run.Cancellation)
        {
            OnWarning = run.Context.Error.WriteLine,
            OutageAdvice = "Try again when the registry responds.",
        };
        return new RedriveChoice
        {
            Offsets = run.Has(Records)
                ? run.All(Records).SelectMany(static text => text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))
                    .Select(PlaceOf).Distinct().ToLookup(static place => place.Partition, static place => place.Offset)
                : null,
            Matches = run.Has(Filter) ? matcher.Matches : null,
            Again = run.Has(Again),
            StartsOver = run.Has(StartOver),
            Conditions = string.Join('\n', [.. run.All(Filter), .. run.All(Records)]),
        };
    }

    /// <summary>Returns only a topic that follows from the command line.</summary>
    private string TargetOf(Invocation run, RedrivePlan plan)
    {
        if (plan.Old > 0 && !run.Has(IncludeOld))
        {
            throw new ToolException(
                $"An earlier redrive may have put back {Wording.Count(plan.Old, "record")} older than {RedrivePlan.OffsetRetention.Days} days, because its offsets expire after "
                + "that time: add --include-old to continue all the same.");
        }

        return run.Get(To) ?? (plan.Strays == 0 ? plan.DefaultTarget : null) ?? throw new ToolException(plan.DefaultTarget is null
            ? "The name of the topic does not end in .dead-letter: say with --to which topic its records go to."
            : $"The headers of {Wording.Count(plan.Strays, "record")} do not name {plan.DefaultTarget}: check who wrote them, and say with --to which topic all records go to.");
    }
}
