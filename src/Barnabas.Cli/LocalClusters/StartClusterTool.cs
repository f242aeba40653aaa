using System.CommandLine;
using System.Globalization;
using System.Net;
using Barnabas.Cli.Server;
using Barnabas.Network.Serving;
using Barnabas.Tools.Clusters;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Cli.LocalClusters;

/// <summary><c>barnabas cluster start</c>: starts the nodes that are not running, and creates the cluster first if there is none.</summary>
internal sealed class StartClusterTool(ClusterTool cluster) : LocalClusterTool(cluster)
{
    private const int DefaultNodes = 3, DefaultPort = 9092, MaxNodes = 99;

    private static readonly TimeSpan StartTimeout = TimeSpan.FromSeconds(60);

    internal override string Name => "start";

    internal override string Summary => "Starts a cluster of three nodes on this machine, in the background, or restarts its stopped nodes.";

    internal override string[] Examples => ["", "2", "--directory /tmp/five --nodes 5 --first-port 19092"];

    internal override IEnumerable<Argument> Arguments => [NodeArgument];

    internal override IEnumerable<Option> Options => [.. base.Options, Nodes, FirstPort];

    private Option<int?> Nodes { get; } = Flags.Number("--nodes", "n", "The number of nodes of a new cluster (default: 3).");

    private Option<int?> FirstPort { get; } =
        Flags.Number("--first-port", "port", "The first port of a new cluster, 9092 by default. Each node takes two, and a third for its console.");

    protected override async Task<int> RunHereAsync(Invocation run)
    {
        var cluster = LocalCluster.Find(DirectoryOf(run));
        if (cluster is null && run.Parsed.GetValue(NodeArgument) is not null)
        {
            cluster = Find(run);
        }

        if (cluster is not null && (run.Has(Nodes) || run.Has(FirstPort)))
        {
            throw new UsageException($"{DirectoryOf(run)} has a cluster already, whose number of nodes and ports stay as they are. Start it without --nodes and --first-port, or name another --directory.");
        }

        bool isNew = cluster is null;
        cluster ??= Create(run);
        LocalNode[] stopped = [.. NodesOf(run, cluster).Where(static node => node.Process.Id is null)];
        string? problem = TakenPort(stopped, static node => node.TakenPort());
        if (problem is null && TakenPort(stopped, static node => node.SharedPort(SharedPorts.OfSystem)) is { } shared)
        {
            if (isNew && !run.Has(FirstPort))
            {
                problem = shared;
            }
            else
            {
                run.Context.Error.WriteLine($"{shared}, or clients may reach the wrong one.");
            }
        }

        if (problem is not null)
        {
            if (isNew)
            {
                // The next attempt may choose other ports.
                cluster.Delete();
                problem += ", or choose other ports with --first-port";
            }

            throw new ToolException(problem + ".");
        }

        cluster.FormatNew(run.Context);
        bool hasMajority = cluster.Running.Count + stopped.Length >= cluster.Majority;
        // Without a majority the nodes wait for more nodes. A node that cannot start at all has failed by then.
        var timeout = hasMajority ? StartTimeout : TimeSpan.FromSeconds(2);
        var starts = await Task.WhenAll(stopped.Select(node => node.StartAsync(run.Context.Time, timeout, run.Cancellation))).ConfigureAwait(false);
        Show(run, cluster, starts, hasMajority);
        return 0;
    }

    private LocalCluster Create(Invocation run)
    {
        int nodes = run.Get(Nodes) ?? DefaultNodes;
        int port = run.Get(FirstPort) ?? DefaultPort;
        if (nodes is < 1 or > MaxNodes)
        {
            throw new UsageException($"--nodes is {nodes}, but must be from 1 to {MaxNodes}.");
        }

        if (port < 1 || port + (2 * nodes) - 1 > IPEndPoint.MaxPort)
        {
            throw new UsageException($"--first-port is {port}, but must be from 1 to {IPEndPoint.MaxPort - (2 * nodes) + 1} "
                + $"for {nodes} nodes, which take two ports each.");
        }

        return LocalCluster.Create(DirectoryOf(run), nodes, port);
    }

    private static string? TakenPort(IEnumerable<LocalNode> nodes, Func<LocalNode, int?> portOf) => nodes
        .Select(node => portOf(node) is { } port ? string.Create(CultureInfo.InvariantCulture, $"Another process listens on port {port}, which node {node.Id} needs: stop it") : null)
        .FirstOrDefault(static problem => problem is not null);

    private static void TellUrls(Invocation run, string words, IEnumerable<string?> urls)
    {
        if (urls.OfType<string>().ToArray() is [var first, .. var others])
        {
            run.Results.Tell($"{words}{first}{(others.Length == 0 ? "" : $" (also {string.Join(", ", others)})")}");
        }
    }

    private void Show(Invocation run, LocalCluster cluster, NodeStart[] starts, bool hasMajority)
    {
        LocalNode[] started = [.. starts.Select(static start => start.Node)];
        LocalNode[] waiting = [.. starts.Where(static start => !start.IsReady).Select(static start => start.Node)];
        var listing = new Listing("Started", "Node", "Address", "Log", "Console", "Schema registry");
        foreach (var start in starts)
        {
            listing.Add(start.Node.Id, start.Node.Address, start.Node.Log, start.Console, start.Registry);
        }

        if (run.Results.Form == OutputForm.Json)
        {
            run.Results.Show(listing, static _ => { });
            return;
        }

        if (started.Length == 0)
        {
            run.Results.Tell($"{Names(NodesOf(run, cluster))} of {cluster.DirectoryPath}: already running.");
        }
        else if (waiting.Length > 0)
        {
            run.Results.Tell(hasMajority
                ? $"{Names(waiting)}: still starting, see {string.Join(", ", waiting.Select(static node => node.Log))}"
                : $"{Names(waiting)}: waiting for others, because {cluster.Majority} of {cluster.Nodes.Count} nodes must be running.");
        }
        else
        {
            run.Results.Tell($"{Names(started)} started.");
        }

        foreach (var start in starts.Where(static start => start.ConsoleProblem is not null))
        {
            run.Results.Tell($"Node {start.Node.Id} runs without its console: {start.ConsoleProblem}");
        }

        TellUrls(run, HttpService.IsAt, starts.Select(static start => start.Console));
        TellUrls(run, HttpService.RegistryIsAt, starts.Select(static start => start.Registry));
        if (run.Parsed.GetValue(NodeArgument) is not null)
        {
            return;
        }

        string servers = string.Join(',', cluster.Nodes.Select(static node => node.Address));
        run.Results.Tell(OutputLines.Of($"""

            Addresses      {servers}
            Data and logs  {cluster.DirectoryPath}

            What to try next:
              {Executable()} topics create test --bootstrap-server {cluster.Nodes[0].Address}
              {Command("kill 2", run)}
              {Command("status", run)}
              {Command("start 2", run)}
              {Command("stop", run)}
            """));
    }
}
