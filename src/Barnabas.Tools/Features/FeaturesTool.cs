using System.CommandLine;
using Barnabas.Client.Administration;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Features;

/// <summary><c>kafka-features</c>: shows and changes the levels of the cluster's features.</summary>
internal sealed class FeaturesTool : Tool
{
    internal override string Name => "features";

    internal override string Summary => "Shows and changes the cluster's feature levels.";

    internal override string[] Examples =>
    [
        "--bootstrap-server localhost:9092 describe",
        "--bootstrap-server localhost:9092 upgrade --release-version 4.3 --dry-run",
        "version-mapping --release-version 4.0",
    ];

    internal override IEnumerable<Option> Options => Connection.WithControllers;

    internal override IEnumerable<Tool> Subtools =>
    [
        new DescribeFeaturesTool(this), new UpdateFeaturesTool(this, FeatureAction.Upgrade), new UpdateFeaturesTool(this, FeatureAction.Downgrade), new UpdateFeaturesTool(this, FeatureAction.Disable),
        new VersionMappingTool(), new FeatureDependenciesTool(),
    ];

    private Connection Connection { get; } = new();

    internal override Task<int> RunAsync(Invocation run) =>
        throw new UsageException($"Specify a command: {string.Join(", ", Subtools.Select(static tool => tool.Name))}.");

    internal Task<AdminClient> OpenAdminAsync(Invocation run) => run.OpenAdminAsync(Connection);
}
