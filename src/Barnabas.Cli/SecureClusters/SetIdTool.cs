using System.CommandLine;
using Barnabas.Tools.Clusters;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Running;

namespace Barnabas.Cli.SecureClusters;

/// <summary><c>barnabas cluster set-id</c>.</summary>
internal sealed class SetIdTool(ClusterTool cluster) : SecureClusterTool(cluster)
{
    internal override string Name => "set-id";

    internal override string Summary => "Records the new id of a restored cluster in its directory from init, for add-node.";

    internal override string[] Examples => ["prod --cluster-id tUhPDcXgTYqq51kyxS8Cjg"];

    internal override IEnumerable<Option> Options => [ClusterId];

    private Option<string?> ClusterId { get; } = Flags.Text("--cluster-id", "id", "The id that the nodes were restored with.");

    protected override void Write(Invocation run, ClusterDirectory directory)
    {
        string id = run.Require(ClusterId);
        if (id.Length == 0 || id.Any(char.IsWhiteSpace))
        {
            throw new UsageException($"--cluster-id is '{id}'. Use the id that the nodes were restored with.");
        }

        string before = directory.Read().Plan.Id;
        directory.SetId(id);
        run.Results.Tell($"New nodes from {directory.Root} will belong to cluster {id}, instead of {before}.");
    }
}
