using System.CommandLine;
using System.Globalization;
using Barnabas.Client.Administration.Clusters;
using Barnabas.Protocol.Wire;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Quorum;

/// <summary><c>kafka-metadata-quorum add-controller</c>: adds the controller with the given configuration file to the voters (KIP-853).</summary>
internal sealed class AddControllerTool(MetadataQuorumTool quorum) : Tool
{
    internal override string Name => "add-controller";

    internal override string Summary => "Makes a controller a voter of the quorum: the one whose configuration file --command-config names, and which runs on this machine.";

    internal override string[] Examples => ["--bootstrap-server localhost:9092 --command-config config/controller.properties --dry-run"];

    internal override IEnumerable<Option> Options => [DryRun];

    private Option<bool> DryRun { get; } = Flags.Switch("--dry-run", "Shows the change without making it.");

    internal override async Task<int> RunAsync(Invocation run)
    {
        var controller = ControllerFile.Load(quorum.ConfigurationOf(run) ?? throw new UsageException(
            "You must supply the configuration file of the controller you are adding when using add-controller: --command-config config/controller.properties."));
        await using (var admin = await quorum.OpenAdminAsync(run, isNodeFile: true).ConfigureAwait(false))
        {
            if (!run.Has(DryRun))
            {
                await admin.AddRaftVoterAsync(controller.NodeId, controller.DirectoryId, controller.Endpoints, null, run.Cancellation).ConfigureAwait(false);
            }
        }

        string directory = KafkaUuid.ToText(controller.DirectoryId);
        string[] endpoints = [.. controller.Endpoints.Select(Text)];
        run.Results.Show(
            new Listing(run.Has(DryRun) ? "Would be added" : "Added", "Id", "Directory Id", "Endpoints").Add(controller.NodeId, directory, endpoints),
            writer => writer.WriteLine(string.Create(
                CultureInfo.InvariantCulture,
                $"{(run.Has(DryRun) ? "DRY RUN of adding" : "Added")} controller {controller.NodeId} with directory id {directory} and endpoints: {string.Join(", ", endpoints)}")));
        return 0;
    }

    private static string Text(QuorumEndpoint endpoint)
    {
        string host = endpoint.Host.Contains(':') ? $"[{endpoint.Host}]" : endpoint.Host;
        return string.Create(CultureInfo.InvariantCulture, $"{endpoint.Listener}://{host}:{endpoint.Port}");
    }
}
