using System.CommandLine;
using Barnabas.Metadata.Balancing;
using Barnabas.Protocol.Diagnostics;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;
using Barnabas.Tools.Topics;

namespace Barnabas.Tools.Balancing;

/// <summary><c>barnabas balance</c>: plans and makes the moves that even out any Kafka cluster.</summary>
internal sealed class BalanceTool : Tool
{
    internal override string Name => "balance";

    internal override string Summary => "Spreads replicas and leaders over racks, brokers and disks.";

    internal override string[] Examples =>
        ["--bootstrap-server localhost:9092", "--bootstrap-server localhost:9092 --execute --throttle 200MB"];

    internal override IEnumerable<Option> Options => [Execute, Status, Cancel, Throttle, Exclude, .. Connection.All];

    private Connection Connection => field ??= new Connection
    {
        HasDefaults = true,
        OnlyReads = parsed => !parsed.Has(Execute) && !parsed.Has(Cancel) && !parsed.Has(Throttle),
    };

    private Option<bool> Execute { get; } = Flags.Switch("--execute", "Carries out the plan, which is otherwise only printed.");

    private Option<bool> Status { get; } = Flags.Switch("--status", "Lists the moves in progress. With --throttle, changes their rate.");

    private Option<bool> Cancel { get; } = Flags.Switch("--cancel", "Takes back the balancer's moves in progress, and removes its throttles.");

    private Option<string?> Throttle { get; } = Units.ThrottleFlag();

    private Option<string?> Exclude { get; } = Flags.Text(
        "--exclude-topics", "pattern", "Topics that stay where they are (default: barnabas.balancer.exclude.topics).");

    internal override async Task<int> RunAsync(Invocation run)
    {
        if (run.Has(Cancel))
        {
            run.Refuse(Cancel.Name, Execute, Status, Throttle, Exclude);
        }

        if (run.Has(Status))
        {
            run.Refuse(Status.Name, Execute, Exclude);
        }

        long? throttle = Units.Rate(run, Throttle);
        var excluded = run.Get(Exclude) is { } pattern ? TopicSelection.Expression(Exclude.Name, pattern) : null;
        await using var work = await BalanceRun.OpenAsync(run, Connection).ConfigureAwait(false);
        var cluster = await (run.Has(Status) || run.Has(Cancel) ? work.ReadAsync() : work.MeasureAsync()).ConfigureAwait(false);
        Goals goals = Goals.Of(cluster, throttle);
        if (run.Has(Status))
        {
            await ShowStatusAsync(run, work, cluster, throttle).ConfigureAwait(false);
        }
        else if (run.Has(Cancel))
        {
            Round last = await work.ExecuteAsync(cluster, goals with { IsCancelling = true }).ConfigureAwait(false);
            foreach (string line in BalanceText.Few(last.Notes).Append("The balancer has no moves and no throttles left."))
            {
                run.Results.Tell(line);
            }
        }
        else
        {
            goals = goals with { IsExcluded = excluded is null ? ExclusionOf(cluster) : excluded.IsMatch };
            BalancePlan plan = PlanReport.Show(run, cluster, goals);
            if (run.Has(Execute))
            {
                await work.RequireRightsAsync(plan).ConfigureAwait(false);
                await ExecuteAsync(run, work, cluster, goals).ConfigureAwait(false);
            }
            else if (plan.Moves.Count > 0)
            {
                run.Results.Tell("Nothing was changed. Add --execute to carry this out.");
            }
        }

        return 0;
    }

    private static async Task ExecuteAsync(Invocation run, BalanceRun work, ClusterSnapshot cluster, Goals goals)
    {
        Round last = await work.ExecuteAsync(cluster, goals).ConfigureAwait(false);
        if (last.Cluster.MissingBrokers() is [int missing, ..])
        {
            throw new ToolException($"Nothing is evened out while broker {missing} is down. Start or drain it, and run this again.");
        }

        foreach (string line in BalanceText.Few(last.Notes).Append("Done."))
        {
            run.Results.Tell(PrintableText.Line(line));
        }
    }

    private Func<string, bool> ExclusionOf(ClusterSnapshot cluster) => Goals.ExclusionOf(cluster) ?? throw new ToolException(
        $"{Balancer.ExcludeSetting} is set, but it is invalid, or Apache Kafka's brokers hide it. Repeat it with {Exclude.Name}.");

    private static async Task ShowStatusAsync(Invocation run, BalanceRun work, ClusterSnapshot cluster, long? throttle)
    {
        bool isIdle = cluster.IsBalancerIdle;
        if (throttle is { } rate)
        {
            if (isIdle)
            {
                throw new ToolException("The balancer is not at work, so there is no throttle to change.");
            }

            var changes = new SettingChanges().Erase(cluster.Journal.OfType<ThrottleEntry>()).Record(new ThrottleEntry(rate));
            await work.ChangeAsync(changes).ConfigureAwait(false);
        }

        var listing = new Listing("Moves", "Partition", "Move", "Reason", "Copied", "Bytes");
        foreach (MoveEntry move in cluster.Journal.OfType<MoveEntry>().OrderBy(static move => move.Key, StringComparer.Ordinal))
        {
            if (cluster.Partitions.TryGetValue(move.Partition, out var partition) && move.IsRunningIn(partition))
            {
                long bytes = move.Receivers.Length * partition.Bytes;
                listing.Add($"{move.Partition}", move.Route, move.Reason, move.CopiedIn(partition), bytes);
            }
        }

        if (listing.Rows.Count > 0 || run.Results.Form == OutputForm.Json)
        {
            PlanReport.Table(run, listing);
        }

        run.Results.Tell(isIdle
            ? "The balancer is not at work."
            : $"{Wording.Count(listing.Rows.Count, "move")} in progress, at {Wording.Size(Goals.Of(cluster, throttle).Throttle)}/s.");
        if (cluster.Journal.OfType<CommandEntry>().Any())
        {
            run.Results.Tell("A command has not finished. If it was killed, run it again or use --cancel.");
        }

        if (cluster.Partitions.Values.Count(static partition => partition.IsMoving) - listing.Rows.Count is > 0 and var others)
        {
            run.Results.Tell($"Somebody else is moving {Wording.Count(others, "partition")}.");
        }
    }
}
