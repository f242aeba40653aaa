using System.CommandLine;
using Barnabas.Client.Errors;
using Barnabas.Metadata.Balancing;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Balancing;

/// <summary><c>barnabas can-stop</c>. It is a check and not a lock: two nodes that ask at once may both get a yes.</summary>
internal sealed class CanStopTool : Tool
{
    private const int IntervalMs = 500;

    internal override string Name => "can-stop";

    internal override string Summary => "Exits with 0 if a node can stop without refusing writes or losing the quorum.";

    internal override string[] Examples => ["--bootstrap-server localhost:9092 --node 2 --wait 120s"];

    internal override IEnumerable<Option> Options => [Node, Wait, .. Connection.All];

    private Connection Connection { get; } = Connection.ForReading();

    private Option<int?> Node { get; } = Flags.Number("--node", "id", "The broker or controller.");

    private Option<string?> Wait { get; } = Flags.Text("--wait", "time", "How long to wait for a yes, such as 120s or 5m.");

    internal override async Task<int> RunAsync(Invocation run)
    {
        int node = run.Require(Node);
        long waitMs = Units.Milliseconds(run, Wait) ?? 0;
        await using var work = await BalanceRun.OpenAsync(run, Connection).ConfigureAwait(false);
        while (true)
        {
            StopCheck check;
            try
            {
                check = await CheckAsync(run, work, node).ConfigureAwait(false);
            }
            catch (Exception failure) when (IsTransient(failure))
            {
                check = new StopCheck([new Remark(null, $"The cluster's state is unknown: {failure.Message.TrimEnd('.')}")], []);
            }

            if (check.Errors.Count == 0 || work.ElapsedMs >= waitMs)
            {
                Show(run, node, check);
                return check.Errors.Count == 0 ? 0 : ToolRunner.Failure;
            }

            await work.DelayAsync(IntervalMs).ConfigureAwait(false);
        }
    }

    /// <summary>A cluster may be without a controller for longer than a request waits, and still recover in time.</summary>
    internal static bool IsTransient(Exception failure) =>
        failure is KafkaException { IsRetriable: true } or { InnerException: BalancingException { IsRetriable: true } };

    private static async Task<StopCheck> CheckAsync(Invocation run, BalanceRun work, int node)
    {
        ClusterSnapshot cluster = await work.ReadAsync().ConfigureAwait(false);
        var quorum = await StopCheck.QuorumAsync(work.Admin, run.Cancellation).ConfigureAwait(false);
        int[] nodes = [.. cluster.Brokers.Keys.Union(quorum?.Voters.Concat(quorum.Observers).Select(static r => r.Id) ?? []).Order()];
        if (!nodes.Contains(node))
        {
            throw new ToolException($"There is no node {node}. The nodes are {string.Join(", ", nodes)}.");
        }

        return StopCheck.Of(node, cluster, quorum);
    }

    private static void Show(Invocation run, int node, StopCheck check)
    {
        if (run.Results.Form == OutputForm.Json)
        {
            var listing = new Listing("Findings", "Severity", "Partition", "Reason");
            check.Errors.ForEach(remark => listing.Add("error", remark.Partition?.ToString(), $"{remark}"));
            check.Warnings.ForEach(remark => listing.Add("warning", remark.Partition?.ToString(), $"{remark}"));
            PlanReport.Table(run, listing);
        }

        run.Results.Tell(check.Errors.Count == 0 ? $"Node {node} can stop." : $"Node {node} cannot stop now:");
        foreach (string line in BalanceText.Few(check.Errors).Concat(BalanceText.Few(check.Warnings).Select(static w => $"Warning: {w}")))
        {
            run.Results.Tell(line);
        }
    }
}
