using System.CommandLine;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Clusters;

/// <summary><c>kafka-cluster unregister-controller</c>: removes a controller that is gone for good from the cluster.</summary>
internal sealed class UnregisterControllerTool : Tool
{
    private readonly ClusterTool _cluster;

    public UnregisterControllerTool(ClusterTool cluster)
    {
        _cluster = cluster;
        Id.Aliases.Add("-i");
    }

    internal override string Name => "unregister-controller";

    internal override string Summary => "Unregisters a controller that was permanently removed.";

    internal override string[] Examples => ["--bootstrap-server localhost:9092 --id 3"];

    internal override IEnumerable<Option> Options => [Id];

    private Option<int?> Id { get; } = Flags.Number("--id", "controller", "The controller.");

    internal override async Task<int> RunAsync(Invocation run)
    {
        int id = run.Require(Id);
        await using var admin = await _cluster.OpenAdminAsync(run).ConfigureAwait(false);
        await admin.UnregisterControllerAsync(id, null, run.Cancellation).ConfigureAwait(false);
        run.Results.Show(new Listing("Unregistered", "Controller").Add(id), writer => writer.WriteLine($"Controller {id} is no longer registered."));
        return 0;
    }
}
