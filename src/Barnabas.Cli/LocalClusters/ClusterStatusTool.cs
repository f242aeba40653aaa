using System.Globalization;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Topics;
using Barnabas.Client.Errors;
using Barnabas.Tools.Clusters;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Cli.LocalClusters;

/// <summary><c>barnabas cluster status</c>: shows which nodes are running, which one is the controller, and which topics are missing replicas.</summary>
internal sealed class ClusterStatusTool(ClusterTool cluster) : LocalClusterTool(cluster)
{
    private static readonly TimeSpan AnswerLimit = TimeSpan.FromSeconds(15);

    internal override string Name => "status";

    internal override string Summary => "Shows the cluster on this machine: which nodes are up, which one is the controller, and where replicas are missing.";

    internal override string[] Examples => [""];

    protected override async Task<int> RunHereAsync(Invocation run)
    {
        var cluster = Find(run);
        var running = cluster.Running;
        int? controller = null;
        TopicDescription[] topics = [];
        string? problem = running.Count == 0 ? "No node runs." : null;
        if (running.Count > 0)
        {
            var options = new AdminOptions { BootstrapServers = string.Join(',', running.Select(static node => node.Address)), Time = run.Context.Time };
            await using var admin = new AdminClient(options);
            try
            {
                topics = await TopicsAsync(admin, run.Cancellation).ConfigureAwait(false);
                // A majority elects the controller. A minority's view of the controller is out of date.
                controller = running.Count < cluster.Majority ? null
                    : (await admin.DescribeMetadataQuorumAsync(new CallOptions { Timeout = AnswerLimit }, run.Cancellation).ConfigureAwait(false)).LeaderId;
            }
            catch (KafkaException e)
            {
                problem = $"The cluster does not answer: {e.Message}";
            }

            if (running.Count < cluster.Majority)
            {
                problem = string.Create(
                    CultureInfo.InvariantCulture,
                    $"There is no controller: {cluster.Majority} of {cluster.Nodes.Count} nodes must be running, " +
                    $"but only {running.Count} {(running.Count == 1 ? "is" : "are")}. No leader can be elected, and the replicas shown as in sync are from before.");
            }
        }

        Show(run, cluster, controller, topics, problem);
        return 0;
    }

    private static async Task<TopicDescription[]> TopicsAsync(AdminClient admin, CancellationToken cancellation)
    {
        var listed = await admin.ListTopicsAsync(new ListTopicsOptions { ListInternal = true, Timeout = AnswerLimit }, cancellation).ConfigureAwait(false);
        var described = await admin.DescribeTopicsAsync(listed.Select(static topic => topic.Name), new DescribeTopicsOptions { Timeout = AnswerLimit }, cancellation).ConfigureAwait(false);
        return [.. described.Values.Where(static topic => topic.IsSuccess).Select(static topic => topic.Value).OrderBy(static topic => topic.Name, StringComparer.Ordinal)];
    }

    private static void Show(Invocation run, LocalCluster cluster, int? controller, TopicDescription[] topics, string? problem)
    {
        var nodes = new Listing("Nodes", "Node", "Address", "State", "Process");
        foreach (var node in cluster.Nodes)
        {
            int? process = node.Process.Id;
            nodes.Add(node.Id, node.Address, process is null ? "stopped" : node.Id == controller ? "runs, controller" : "runs", process);
        }

        // The metadata still names a dead leader until a controller replaces it.
        var running = cluster.Running.Select(static node => node.Id).ToHashSet();
        var unhealthy = new Listing("Topics without enough replicas", "Topic", "Partitions", "Under-Replicated", "Without Leader");
        foreach (var topic in topics)
        {
            int under = topic.Partitions.Count(static partition => partition.InSyncReplicas.Length < partition.Replicas.Length);
            int leaderless = topic.Partitions.Count(partition => partition.Leader is null || !running.Contains(partition.Leader.Id));
            if (under + leaderless > 0)
            {
                unhealthy.Add(topic.Name, topic.Partitions.Length, under, leaderless);
            }
        }

        var whole = new Listing("Cluster", "Directory", "Controller", "Problem", "Nodes", "Topics").Add(cluster.DirectoryPath, controller, problem, nodes, unhealthy);
        run.Results.Show(whole, writer =>
        {
            if (problem is not null)
            {
                writer.WriteLine(problem);
            }

            foreach (object?[] row in nodes.Rows)
            {
                writer.WriteLine(string.Create(CultureInfo.InvariantCulture, $"Node {row[0]}  {row[1]}  {row[2]}{(row[3] is null ? "" : $", process {row[3]}")}"));
            }

            foreach (object?[] row in unhealthy.Rows)
            {
                writer.WriteLine(string.Create(
                    CultureInfo.InvariantCulture, $"Topic {row[0]}: {row[2]} of {row[1]} partitions have replicas that are not in sync, {row[3]} have no leader"));
            }

            if (problem is null && unhealthy.Rows.Count == 0)
            {
                writer.WriteLine("All partitions have all their replicas.");
            }
        });
    }
}
