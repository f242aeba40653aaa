using System.CommandLine;
using Barnabas.Client.Administration;
using Barnabas.Client.Redriving;
using Barnabas.Protocol.Diagnostics;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Redriving;

/// <summary><c>barnabas redrive</c>: puts the dead letters of a hosted consumer back.</summary>
internal sealed class RedriveTool : Tool
{
    internal override string Name => "redrive";

    internal override string Summary => "Puts the records of a dead-letter topic back, so that their consumer tries them again.";

    internal override string[] Examples =>
    [
        "--bootstrap-server localhost:9092 --topic orders.billing.dead-letter --dry-run",
        "--bootstrap-server localhost:9092 --topic orders.billing.dead-letter --execute",
    ];

    internal override IEnumerable<Option> Options => [.. Connection.All, Topic, To, IncludeOld, DryRun, Execute];

    private Connection Connection { get; } = Connection.ForChanging();

    private Option<string?> Topic { get; } = Flags.Text("--topic", "topic", "The dead-letter topic.");

    private Option<string?> To { get; } =
        Flags.Text("--to", "topic", "The topic to put all records into, whatever their headers say (default: the consumer's redrive topic).");

    private Option<bool> IncludeOld { get; } = Flags.Switch("--include-old", "Continues even if it is no longer known whether old records were put back before.");

    private Option<bool> DryRun { get; } = Flags.Switch("--dry-run", "Shows the records that would be put back, and changes nothing.");

    private Option<bool> Execute { get; } = Flags.Switch("--execute", "Puts the records back.");

    internal override async Task<int> RunAsync(Invocation run)
    {
        string topic = run.Require(Topic);
        run.RequireOneOf(DryRun, Execute);
        var options = await Connection.AdminOptionsAsync(run.Parsed, run.Context, run.Cancellation).ConfigureAwait(false);
        await using AdminClient admin = new(options);
        Redrive redrive = new(admin, options, topic);
        RedrivePlan plan = await redrive.PlanAsync(run.Cancellation).ConfigureAwait(false);
        Show(run, plan);
        if (plan.Records == 0)
        {
            run.Results.Tell($"No records of {topic} are waiting to be put back.");
            return 0;
        }

        string target = TargetOf(run, plan);
        if (run.Has(DryRun))
        {
            await redrive.CheckTargetAsync(target, run.Cancellation).ConfigureAwait(false);
            run.Results.Tell($"--execute would put {Wording.Count(plan.Records, "record")} into {target}.");
            return 0;
        }

        try
        {
            await redrive.RunAsync(plan.Ends, target, run.Cancellation).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (run.Cancellation.IsCancellationRequested)
        {
            run.Context.Error.WriteLine($"Stopped after {Wording.Count(redrive.Copied, "record")}. Run the command again to continue.");
            throw;
        }

        run.Results.Tell($"Put {Wording.Count(redrive.Copied, "record")} into {target}.");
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
