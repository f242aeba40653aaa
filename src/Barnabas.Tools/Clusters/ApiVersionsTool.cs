using System.CommandLine;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Clusters;

/// <summary><c>kafka-cluster api-versions</c>: as <see cref="BrokerApiVersionsTool"/>, and also for controllers.</summary>
internal sealed class ApiVersionsTool(ClusterTool cluster) : Tool
{
    internal override string Name => "api-versions";

    internal override string Summary => "Shows the API versions that the brokers or the controllers support.";

    internal override string[] Examples => ["--bootstrap-server localhost:9092", "--bootstrap-controller localhost:9093"];

    internal override IEnumerable<Option> Options => [];

    internal override async Task<int> RunAsync(Invocation run)
    {
        await using var admin = await cluster.OpenAdminAsync(run).ConfigureAwait(false);
        return await BrokerApiVersionsTool.ShowAsync(run, admin).ConfigureAwait(false);
    }
}
