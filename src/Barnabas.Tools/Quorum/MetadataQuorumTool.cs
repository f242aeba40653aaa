using System.CommandLine;
using Barnabas.Client.Administration;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Quorum;

/// <summary><c>kafka-metadata-quorum</c>: shows the state of the metadata quorum and changes its voters.</summary>
internal sealed class MetadataQuorumTool : Tool
{
    internal override string Name => "metadata-quorum";

    internal override string Summary => "Shows the state of the quorum that keeps the cluster's metadata, and changes its voters.";

    internal override string[] Examples => ["--bootstrap-server localhost:9092 describe --status", "--bootstrap-server localhost:9092 describe --replication --human-readable"];

    internal override IEnumerable<Option> Options => Connection.WithControllers;

    internal override IEnumerable<Tool> Subtools => [new DescribeQuorumTool(this), new AddControllerTool(this), new RemoveControllerTool(this)];

    private Connection Connection { get; } = new();

    internal override Task<int> RunAsync(Invocation run) => throw new UsageException("Specify a command: describe, add-controller or remove-controller.");

    internal Task<AdminClient> OpenAdminAsync(Invocation run, bool isNodeFile = false) => run.OpenAdminAsync(Connection, isNodeFile);

    /// <summary>The properties in the file of <c>--command-config</c>, or null if it was not given.</summary>
    internal Dictionary<string, string>? ConfigurationOf(Invocation run) => run.Has(Connection.CommandConfig) ? Connection.PropertiesOf(run.Parsed) : null;
}
