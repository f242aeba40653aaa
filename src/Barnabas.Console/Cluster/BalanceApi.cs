using System.Collections.Immutable;
using System.Net;
using Barnabas.Client;
using Barnabas.Metadata.Balancing;
using Barnabas.Metadata.Images;
using Barnabas.Operations.Balancing;
using Barnabas.Operations.Plans;
using Barnabas.Protocol.Diagnostics;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.History;
using Barnabas.WebConsole.Serving;

namespace Barnabas.WebConsole.Cluster;

/// <summary>The API calls that plan, start and revert moves. A closed page stops none of them. Thread-safe.</summary>
internal sealed class BalanceApi
{
    public BalanceJobs Jobs { get; } = new();

    public static async Task<object> PlanAsync(ApiCall call)
    {
        await using var work = call.Session.OpenBalancer(call.Aborted);
        var (_, goals, plan, error) = await PrepareAsync(call, work);
        return new Fields
        {
            ["brokers"] = plan.Brokers.Select(static change => new Fields
            {
                ["id"] = change.Broker.Id,
                ["rack"] = change.Broker.Rack,
                ["before"] = change.Before,
                ["after"] = change.After,
            }),
            ["moves"] = plan.Moves.Count,
            ["summary"] = BalanceText.Summary(plan, goals.Throttle),
            ["notes"] = BalanceText.Few(plan.Notes),
            ["refusal"] = error,
        };
    }

    public static async Task StartAsync(ApiCall call)
    {
        await using var work = call.Session.OpenBalancer(call.Aborted);
        var (cluster, _, _, error) = await PrepareAsync(call, work);
        if (error is not null)
        {
            throw new Refusal(error);
        }

        await work.RequestAsync(cluster);
    }

    /// <summary>Stops the balancer, and reverts every move, whoever has started it.</summary>
    public async Task CancelAsync(ApiCall call)
    {
        await using var work = call.Session.OpenBalancer(call.Aborted);
        if (await work.ReadVisibleAsync() is { IsBalancerIdle: false } cluster)
        {
            await work.RequireRightsAsync(new BalancePlan([], []));
            await Jobs.StartAsync(call.Session, "Stopping the balancer", Goals.Of(cluster) with { IsCancelling = true }, []);
        }

        await new ManualMoves(work).RevertAllAsync();
    }

    /// <summary>Takes over an interrupted drain or balance: waits for its moves, starts no others, and lifts its throttles.</summary>
    public async Task FinishAsync(ApiCall call)
    {
        await using var work = call.Session.OpenBalancer(call.Aborted);
        ClusterSnapshot cluster = await work.ReadAsync();
        if (cluster.IsBalancerIdle)
        {
            throw new Refusal("No drain or balance is unfinished.", HttpStatusCode.Conflict);
        }

        await work.RequireRightsAsync(new BalancePlan([], []));
        var goals = Goals.Of(cluster) with { UpTo = Goal.Factor };
        await Jobs.StartAsync(call.Session, "Finishing the interrupted work", goals, [], success: "The throttles are lifted.");
    }

    public static async Task<object> ListDrainAsync(ApiCall call)
    {
        var drain = new Drain(await BrokerToDrainAsync(call));
        await using var work = call.Session.OpenBalancer(call.Aborted);
        return MovesOf(drain.Plan(await work.ReadVisibleAsync()));
    }

    public static async Task<Plan> PlanDrainAsync(ApiCall call)
    {
        int broker = await BrokerToDrainAsync(call);
        await using var work = call.Session.OpenBalancer(call.Aborted);
        var (cluster, _, plan) = await PrepareDrainAsync(work, broker);
        bool cordons = cluster.IsUp(broker);
        int others = cluster.Brokers.Values.Count(one => one.Id != broker && (one.Disks is [] || one.Disks.Any(static disk => !disk.IsCordoned)));
        List<string> warnings = [];
        if (plan.Refusals.Count > 0)
        {
            warnings.Add($"The drain will not finish: {Wording.Count(plan.Refusals.Count, "partition")} cannot leave. {plan.Refusals[0]}.");
        }

        if (cordons && others < DefaultReplicas.MaxFactor)
        {
            warnings.Add($"While the broker is cordoned, a new topic can have at most {Wording.Count(others, "replica")}.");
        }

        string summary = $"This moves {Wording.Count(plan.Moves.Count, "replica")} ({Wording.Size(plan.Bytes)}) to other brokers.";
        return new Plan(summary, new Stakes { ["left"] = plan.Refusals.Count })
        {
            Warnings = warnings,
            Refusal = plan.Moves.Count == 0 && cluster.IsBalancerIdle ? "There is nothing to move." : null,
            Word = cordons && plan.Refusals.Count > 0 ? "drain" : null,
            Details = MovesOf(plan),
        };
    }

    public async Task DrainAsync(ApiCall call)
    {
        int broker = await BrokerToDrainAsync(call);
        await using var work = call.Session.OpenBalancer(call.Aborted);
        var (cluster, drain, plan) = await PrepareDrainAsync(work, broker);
        var (warning, _) = await drain.PrepareAsync(work, cluster, plan);
        string[] warnings = [.. BalanceText.Few(plan.Notes)];
        await Jobs.StartAsync(
            call.Session,
            $"Draining broker {broker}",
            drain.GoalsIn(cluster),
            warning is null ? warnings : [warning, .. warnings],
            success: $"Broker {broker} has no replicas left.");
    }

    public Task DismissAsync(ApiCall call)
    {
        Jobs.Dismiss(call.Session);
        return Task.CompletedTask;
    }

    public static async Task MoveAsync(ApiCall call)
    {
        var targets = (await call.ReadAsync<Move[]>()).Select(static move => move ?? throw new Refusal("A move must not be null."))
            .ToDictionary(static move => new TopicPartition(move.Topic, move.Partition), static move => move.To?.ToImmutableArray());
        await using var work = call.Session.OpenBalancer(call.Aborted);
        await new ManualMoves(work).ApplyAsync(targets);
    }

    private static Move[] MovesOf(BalancePlan plan) =>
        [.. plan.Moves.Select(static move => new Move(move.Partition.Topic.Name, move.Partition.Index, move.Target, move.Partition.Replicas, move.Bytes))];

    private static async Task<(ClusterSnapshot Cluster, Drain Drain, BalancePlan Plan)> PrepareDrainAsync(BalanceWork work, int broker)
    {
        ClusterSnapshot cluster = await work.ReadAsync();
        var drain = Drain.Find(cluster, broker);
        BalancePlan plan = drain.Plan(cluster);
        await work.RequireRightsAsync(plan);
        return (cluster, drain, plan);
    }

    /// <summary>The plan leaves out partitions that are moving, so it would show less than the drain does.</summary>
    private static async Task<int> BrokerToDrainAsync(ApiCall call)
    {
        int broker = call.Number("broker") ?? throw new Refusal("The parameter broker is missing.");
        return (await call.Admin.ListPartitionReassignmentsAsync(null, null, call.Aborted)).IsEmpty
            ? broker
            : throw new Refusal("Partitions are being moved. Wait for them, or cancel their moves.", HttpStatusCode.Conflict);
    }

    private static async Task<(ClusterSnapshot Cluster, Goals Goals, BalancePlan Plan, string? Error)> PrepareAsync(
        ApiCall call, BalanceWork work)
    {
        ClusterSnapshot cluster = await work.ReadAsync();
        Goals goals = Goals.Of(cluster) with
        {
            IsExcluded = Goals.ExclusionOf(cluster) ?? throw new Refusal($"{Balancer.ExcludeSetting} is hidden or invalid."),
        };
        BalancePlan plan = Planner.Plan(cluster, goals);
        string? error = BalanceText.Few(plan.Refusals).FirstOrDefault();
        if (cluster.Journal.Any(static entry => entry is CommandEntry or RequestEntry))
        {
            error = "The balancer is already at work. Wait for it, or choose Revert all. If it was interrupted, this page offers Finish.";
        }
        else if (await call.Session.Brokers.HistoryAsync(new HistoryQuery(HistoryKind.Balancer, "status")) is not { Error: ErrorCode.None })
        {
            error ??= "This broker cannot balance by itself. Run barnabas balance --execute.";
        }

        return (cluster, goals, plan, error);
    }
}
