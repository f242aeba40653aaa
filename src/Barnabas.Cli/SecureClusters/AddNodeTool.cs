using System.CommandLine;
using Barnabas.Tools.Clusters;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Running;

namespace Barnabas.Cli.SecureClusters;

/// <summary><c>barnabas cluster add-node</c>.</summary>
internal sealed class AddNodeTool(ClusterTool cluster) : SecureClusterTool(cluster)
{
    internal override string Name => "add-node";

    internal override string Summary => "Writes the folder of one more broker, or of a lost node, for a cluster from init.";

    internal override string[] Examples => ["prod --host kafka-4", "prod --replace 2"];

    internal override IEnumerable<Option> Options => [Host, Replace];

    private Option<string?> Host { get; } = Flags.Text("--host", "host", "The machine of a new broker, with its first port unless that is 9092.");

    private Option<int?> Replace { get; } = Flags.Number("--replace", "id", "The node whose folder is lost. It keeps its address.");

    protected override void Write(Invocation run, ClusterDirectory directory)
    {
        if (run.Has(Host) == run.Has(Replace))
        {
            throw new UsageException("Specify either --host for a new broker, or --replace for a lost node.");
        }

        var (plan, authority) = directory.Read();
        if (run.Get(Host) is { } host)
        {
            plan = new(plan.Id, plan.MetricsToken, NodeHost.ParseAll(string.Join(',', plan.Hosts.Append(NodeHost.Parse(host)))));
        }

        int node = run.Get(Replace) ?? plan.Hosts.Count;
        if (!plan.Nodes.Contains(node))
        {
            throw new UsageException($"There is no node {node}: the cluster has the nodes 1 to {plan.Hosts.Count}.");
        }

        NewFiles.AllOrNone(files =>
        {
            if (run.Has(Host))
            {
                directory.AddHost(files, plan, node);
            }

            directory.AddNode(files, plan, authority, node, run.Context);
            if (node <= ClusterPlan.Controllers || run.Has(Replace))
            {
                directory.MarkAsReplacement(node);
            }
        });
        string[] advice = ["Move the folder to its machine, and start it there:", $"  {StartOf(node)}", UnderSystemd];
        Show(run, plan, [node], directory.FolderOf, advice);
    }
}
