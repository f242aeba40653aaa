using System.CommandLine;
using System.Globalization;
using Barnabas.Tools.Clusters;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Running;

namespace Barnabas.Cli.LocalClusters;

/// <summary>A <c>barnabas cluster</c> command for a local cluster, which it finds by its directory. Created for one run.</summary>
internal abstract class LocalClusterTool(ClusterTool cluster) : Tool
{
    private static readonly string DefaultDirectory = Path.Combine("data", "cluster");

    internal override IEnumerable<Option> Options => [DirectoryOption];

    internal override IEnumerable<Option> RefusedOptions => cluster.Options;

    protected ClusterTool Parent => cluster;

    /// <summary>The argument that selects a node, for commands that take one.</summary>
    protected Argument<string?> NodeArgument { get; } = new("node") { Description = "The number of a node.", Arity = ArgumentArity.ZeroOrOne };

    protected Option<string?> DirectoryOption { get; } = Flags.Text("--directory", "path", "Where the cluster has its configuration, data and logs (default: data/cluster).");

    public static IEnumerable<Tool> All(ClusterTool cluster) =>
        [new StartClusterTool(cluster), new ClusterStatusTool(cluster), new StopClusterTool(cluster), new KillNodeTool(cluster), new DeleteClusterTool(cluster)];

    internal override Task<int> RunAsync(Invocation run)
    {
        run.Refuse($"cluster {Name}, which finds the nodes by --directory", [.. cluster.Options]);
        return RunHereAsync(run);
    }

    protected abstract Task<int> RunHereAsync(Invocation run);

    protected string DirectoryOf(Invocation run) => run.Get(DirectoryOption) ?? DefaultDirectory;

    /// <exception cref="ToolException">The directory contains no cluster.</exception>
    protected LocalCluster Find(Invocation run) => LocalCluster.Find(DirectoryOf(run))
        ?? throw new ToolException($"There is no cluster in {DirectoryOf(run)}: '{Command("start", run)}' makes one.");

    /// <summary>The given node, or all of them.</summary>
    protected IReadOnlyList<LocalNode> NodesOf(Invocation run, LocalCluster cluster) => run.Parsed.GetValue(NodeArgument) is not { } text ? cluster.Nodes
        : int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out int id) ? [cluster.Node(id)]
        : throw new UsageException($"The node is '{text}', which is not a number.");

    /// <summary>A command for the same cluster, as the user can type it here.</summary>
    protected string Command(string command, Invocation run) => $"{Executable()} cluster {command}{(run.Has(DirectoryOption) ? $" --directory {DirectoryOf(run)}" : "")}";

    protected static string Executable()
    {
        string script = OperatingSystem.IsWindows() ? @"bin\windows\barnabas.bat" : "bin/barnabas";
        return File.Exists(script) ? script : "barnabas";
    }

    protected static string Names(IEnumerable<LocalNode> nodes) => nodes.ToArray() is [var only] ? $"Node {only.Id}" : $"Nodes {string.Join(", ", nodes.Select(static node => node.Id))}";
}
