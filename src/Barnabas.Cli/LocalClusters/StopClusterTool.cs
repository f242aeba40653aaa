using System.CommandLine;
using Barnabas.Cli.Processes;
using Barnabas.Tools.Clusters;
using Barnabas.Tools.Running;

namespace Barnabas.Cli.LocalClusters;

/// <summary><c>barnabas cluster stop</c>: stops the nodes cleanly, or one of them.</summary>
internal sealed class StopClusterTool(ClusterTool cluster) : LocalClusterTool(cluster)
{
    internal override string Name => "stop";

    internal override string Summary => "Stops the cluster on this machine, or one of its nodes, which first hands over its partitions.";

    internal override string[] Examples => ["", "2"];

    internal override IEnumerable<Argument> Arguments => [NodeArgument];

    protected override async Task<int> RunHereAsync(Invocation run)
    {
        var nodes = NodesOf(run, Find(run));
        var stopped = await NodeShutdown.AwaitAsync(nodes, StopSignal.Terminate, run.Context.Time, run.Cancellation).ConfigureAwait(false);
        run.Results.Show(
            NodeShutdown.Listing("Stopped", stopped),
            writer => writer.WriteLine(stopped.Count == 0 ? $"{Names(nodes)}: not running." : $"{Names(stopped)} stopped."));
        return 0;
    }
}
