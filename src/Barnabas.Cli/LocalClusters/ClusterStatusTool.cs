using System.CommandLine;
using Barnabas.Client.Administration;
using Barnabas.Client.Errors;
using Barnabas.Metadata.Status;
using Barnabas.Operations.Status;
using Barnabas.Tools.Clusters;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Cli.LocalClusters;

/// <summary><c>barnabas cluster status</c>: lists the problems of any cluster, and also the processes of a local one.</summary>
internal sealed class ClusterStatusTool(ClusterTool cluster) : LocalClusterTool(cluster)
{
    internal override string Name => "status";

    internal override string Summary =>
        "Lists a cluster's problems and their fixes. Exits with 0 if it is healthy, 1 if not, and 2 if that is unknown.";

    internal override string[] Examples => ["", "--bootstrap-server localhost:9092", "--profile production --output json", "--profile production --wait 5m"];

    internal override IEnumerable<Option> Options => [.. base.Options, Wait];

    internal override IEnumerable<Option> RefusedOptions => [];

    private Option<string?> Wait { get; } = Flags.Text(
        "--wait",
        "time",
        "Checks for up to this long, such as 5m, until no problem blocks a rolling restart. Then exits with 0, even if other "
        + "warnings remain, or if other software lacks some checks.");

    internal override Task<int> RunAsync(Invocation run)
    {
        bool isLocal = run.Has(DirectoryOption) || (!Parent.Options.Any(run.Has) && LocalCluster.Find(DirectoryOf(run)) is not null);
        return isLocal ? base.RunAsync(run) : StatusRun.RunAsync(run, Parent.ForStatus(run), Units.Milliseconds(run, Wait));
    }

    protected override async Task<int> RunHereAsync(Invocation run)
    {
        long? waitMs = Units.Milliseconds(run, Wait);
        var local = Find(run);
        var running = local.Running;
        ClusterStatus? status = null;
        string? problem = running.Count == 0 ? "No node is running." : null;
        if (running.Count > 0)
        {
            var options = new AdminOptions { BootstrapServers = string.Join(',', running.Select(static node => node.Address)), Time = run.Context.Time };
            try
            {
                status = await StatusRun.WaitAsync(run, waitMs ?? 0, () => Task.FromResult(new StatusCheck(options, run.Context.Random)))
                    .ConfigureAwait(false);
            }
            catch (KafkaException e)
            {
                problem = $"The cluster does not answer: {e.Message}";
            }

            running = local.Running;
            if (running.Count < local.Majority)
            {
                problem = $"There is no controller: {local.Majority} of {local.Nodes.Count} nodes must be running, but only {running.Count} "
                    + $"{(running.Count == 1 ? "is" : "are")}. No leader can be elected, "
                    + "and the in-sync replicas shown may be out of date.";
            }
        }

        if (!run.Has(DirectoryOption))
        {
            run.Context.Error.WriteLine($"Showing the cluster in {DirectoryOf(run)}. For another one, add --profile or --bootstrap-server.");
        }

        Show(run, local, status, problem);
        return waitMs is null ? StatusRun.ExitCodeOf(status, hasProblem: problem is not null) : StatusRun.EndWait(run, status);
    }

    private static Listing TopicsOf(ClusterStatus? status)
    {
        var topics = new Listing("Topics without enough replicas", "Topic", "Partitions", "Under-Replicated", "Without Leader");
        foreach (var topic in (status?.Facts.Partitions ?? []).GroupBy(static partition => partition.Id.Topic))
        {
            int under = topic.Count(static partition => partition.Isr.Count < partition.Replicas.Count);
            int leaderless = topic.Count(partition => status!.Facts.StateOf(partition.Leader) != BrokerState.Up);
            if (under + leaderless > 0)
            {
                topics.Add(topic.Key, status!.Topics[topic.Key], under, leaderless);
            }
        }

        return topics;
    }

    private static void Show(Invocation run, LocalCluster cluster, ClusterStatus? status, string? problem)
    {
        // A minority's view of the controller is out of date.
        int? controller = problem is null ? status?.Controller.Id : null;
        var nodes = new Listing("Nodes", "Node", "Address", "State", "Process");
        foreach (var node in cluster.Nodes)
        {
            int? process = node.Process.Id;
            nodes.Add(node.Id, node.Address, process is null ? "stopped" : node.Id == controller ? "runs, controller" : "runs", process);
        }

        Listing topics = TopicsOf(status);
        if (run.Results.Form == OutputForm.Json)
        {
            var whole = new Listing("Cluster", "Directory", "Controller", "Problem", "Nodes", "Topics", "Problems", "Unchecked", "Notices");
            Listing problems = StatusText.ListingOf(status?.Problems ?? []);
            Listing notices = StatusText.ListingOf(status?.Notices ?? []);
            whole.Add(cluster.DirectoryPath, controller, problem, nodes, topics, problems, status?.Unchecked ?? [problem!], notices);
            run.Results.Show(whole, isWide: true);
            return;
        }

        string?[] lines =
        [
            problem,
            .. nodes.Rows.Select(static row => $"Node {row[0]}  {row[1]}  {row[2]}{(row[3] is null ? "" : $", process {row[3]}")}"),
            .. topics.Rows.Select(
                static row => $"Topic {row[0]}: {row[2]} of {row[1]} partitions have replicas that are not in sync, {row[3]} have no leader"),
            problem is null && topics.Rows.Count == 0 ? "All partitions have all their replicas." : null,
        ];
        run.Results.Tell(lines.OfType<string>());
        if (status is not null)
        {
            StatusText.Write(run.Out, status);
        }
    }
}
