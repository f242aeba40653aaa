using System.CommandLine;
using Barnabas.Client.Administration;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Clusters;

/// <summary><c>kafka-cluster</c>: shows the cluster's id and its brokers, and unregisters nodes that are gone.</summary>
internal sealed class ClusterTool : Tool
{
    private readonly Func<ClusterTool, IEnumerable<Tool>> _others;

    /// <param name="others">Additional subtools that the executable provides.</param>
    public ClusterTool(Func<ClusterTool, IEnumerable<Tool>>? others = null)
    {
        _others = others ?? (static _ => []);
        Connection.BootstrapServer.Aliases.Add("-b");
        Connection.BootstrapController.Aliases.Add("-C");
        Connection.CommandConfig.Aliases.Add("-c");
    }

    internal override string Name => "cluster";

    internal override string Summary => "Shows the cluster's health, id and brokers, unregisters nodes, sets up a secure cluster, and runs one on this machine.";

    internal override string[] Examples => ["cluster-id --bootstrap-server localhost:9092", "start"];

    internal override IEnumerable<Option> Options => [.. Connection.WithControllers, Config];

    internal override IEnumerable<Tool> Subtools =>
    [
        new ClusterIdTool(this), new ListEndpointsTool(this), new ApiVersionsTool(this), new UnregisterTool(this), new UnregisterControllerTool(this),
        .. _others(this),
    ];

    private Connection Connection { get; } = new();

    private Option<string?> Config { get; } = Flags.Text("--config", "file", "The older name of --command-config.");

    internal override Task<int> RunAsync(Invocation run) => throw new UsageException($"Specify a command: {string.Join(", ", Subtools.Select(static tool => tool.Name))}.");

    internal bool AsksControllers(Invocation run) => Connection.AsksControllers(run.Parsed);

    /// <summary>The connection of <c>cluster status</c>, which has the defaults of our own commands.</summary>
    internal Connection ForStatus(Invocation run)
    {
        run.Refuse("cluster status", Connection.BootstrapController, Config);
        return Connection.WithDefaults();
    }

    internal async Task<AdminClient> OpenAdminAsync(Invocation run)
    {
        DeprecatedFlags.Warn(run, (Config, Connection.CommandConfig));
        var connection = run.Has(Config) ? Connection.WithCommandConfig(Config) : Connection;
        return await run.OpenAdminAsync(connection).ConfigureAwait(false);
    }
}
