using Barnabas.Client.Administration.Calls;
using Barnabas.Metadata.Balancing;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.History;
using Barnabas.Protocol.Messages;
using Barnabas.WebConsole.Serving;

namespace Barnabas.WebConsole.Cluster;

/// <summary>Shows the balancer's plan, and asks the brokers to balance, so that a closed page stops nothing. Stateless.</summary>
internal static class BalanceApi
{
    public static async Task<object> PlanAsync(ApiCall call)
    {
        var (_, goals, plan, error) = await PrepareAsync(call);
        return new
        {
            brokers = plan.Brokers.Select(static change => new { change.Broker.Id, change.Broker.Rack, change.Before, change.After }),
            moves = plan.Moves.Count,
            summary = BalanceText.Summary(plan, goals.Throttle),
            notes = BalanceText.Few(plan.Notes),
            refusal = error,
        };
    }

    public static async Task StartAsync(ApiCall call)
    {
        var (cluster, _, _, error) = await PrepareAsync(call);
        if (error is not null)
        {
            throw new Refusal(error);
        }

        // The brokers move with their own rights, so an empty request checks that this user may move too.
        Failure.ThrowIf((await call.Session.Brokers.SendAsync(cluster.Controller, new AlterPartitionReassignmentsRequest())).ErrorCode);
        try
        {
            await new SettingChanges().Record(new RequestEntry()).SendAsync(call.Session.Brokers.ForBalancer(call.Aborted), cluster.Controller);
        }
        catch (BalancingException failure)
        {
            throw new Refusal(failure.Message);
        }
    }

    private static async Task<(ClusterSnapshot Cluster, Goals Goals, BalancePlan Plan, string? Error)> PrepareAsync(ApiCall call)
    {
        ClusterSnapshot cluster;
        try
        {
            cluster = await new ClusterReader(call.Session.Brokers.ForBalancer(call.Aborted), static () => 0).ReadAsync();
        }
        catch (BalancingException failure)
        {
            throw new Refusal(failure.Message);
        }

        Goals goals = Goals.Of(cluster) with
        {
            IsExcluded = Goals.ExclusionOf(cluster) ?? throw new Refusal($"{Balancer.ExcludeSetting} is hidden or invalid."),
        };
        BalancePlan plan = Planner.Plan(cluster, goals);
        string? error = BalanceText.Few(plan.Refusals).FirstOrDefault();
        if (cluster.Journal.Any(static entry => entry is CommandEntry or RequestEntry))
        {
            error = "The balancer is already at work. barnabas balance --cancel stops it.";
        }
        else if (await call.Session.Brokers.HistoryAsync(new HistoryQuery(HistoryKind.Balancer, "status")) is not { Error: ErrorCode.None })
        {
            error ??= "This broker cannot balance by itself. Run barnabas balance --execute.";
        }

        return (cluster, goals, plan, error);
    }
}
