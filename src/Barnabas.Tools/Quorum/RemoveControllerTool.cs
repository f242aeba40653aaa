using System.CommandLine;
using System.Globalization;
using Barnabas.Client.Administration;
using Barnabas.Client.Errors;
using Barnabas.Protocol.Wire;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Presenting;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Quorum;

/// <summary><c>kafka-metadata-quorum remove-controller</c>: removes a voter from the quorum (KIP-853).</summary>
internal sealed class RemoveControllerTool : Tool
{
    private readonly MetadataQuorumTool _quorum;

    public RemoveControllerTool(MetadataQuorumTool quorum)
    {
        _quorum = quorum;
        Id.Aliases.Add("-i");
        DirectoryId.Aliases.Add("-d");
    }

    internal override string Name => "remove-controller";

    internal override string Summary => "Removes a voter from the quorum; describe --status shows ids and directory ids.";

    internal override string[] Examples => ["--bootstrap-server localhost:9092 --controller-id 3 --controller-directory-id 07R5amHmR32VDA6jHkGbTA --dry-run"];

    internal override IEnumerable<Option> Options => [Id, DirectoryId, DryRun, Unregister];

    private Option<int?> Id { get; } = Flags.Number("--controller-id", "id", "The controller's node id.");

    private Option<string?> DirectoryId { get; } = Flags.Text("--controller-directory-id", "id", "The id of its metadata directory.");

    private Option<bool> DryRun { get; } = Flags.Switch("--dry-run", "Shows the change without making it.");

    private Option<bool> Unregister { get; } = Flags.Switch("--unregister", "Also unregisters the controller, which should be stopped.");

    internal override async Task<int> RunAsync(Invocation run)
    {
        int id = run.Require(Id);
        string text = run.Require(DirectoryId);
        if (id < 0)
        {
            throw new UsageException(string.Create(CultureInfo.InvariantCulture, $"Invalid negative --controller-id: {id}"));
        }

        if (!KafkaUuid.TryParse(text, out Guid directory))
        {
            throw new UsageException($"Failed to parse --controller-directory-id: '{text}' is not an id of {KafkaUuid.TextLength} characters, as describe --status shows it.");
        }

        await using var admin = await _quorum.OpenAdminAsync(run).ConfigureAwait(false);
        if (!run.Has(DryRun))
        {
            await admin.RemoveRaftVoterAsync(id, directory, null, run.Cancellation).ConfigureAwait(false);
            if (run.Has(Unregister))
            {
                await UnregisterAsync(admin, id, run.Cancellation).ConfigureAwait(false);
            }
        }

        run.Results.Show(
            new Listing(run.Has(DryRun) ? "Would be removed" : "Removed", "Id", "Directory Id").Add(id, text),
            writer =>
            {
                // Kafka 4.3's tool prints two spaces here.
                writer.WriteLine($"{(run.Has(DryRun) ? "DRY RUN of removing " : "Removed ")} KRaft controller {id} with directory id {text}");
                if (run.Has(Unregister))
                {
                    writer.WriteLine($"{(run.Has(DryRun) ? "DRY RUN of unregistering" : "Unregistered")} KRaft controller {id}");
                }
            });
        return 0;
    }

    private static async Task UnregisterAsync(AdminClient admin, int id, CancellationToken cancellation)
    {
        try
        {
            await admin.UnregisterControllerAsync(id, null, cancellation).ConfigureAwait(false);
        }
        catch (KafkaException e)
        {
            throw new ToolException(
                $"Controller {id} is no longer a voter, but could not be unregistered: {e.Message} "
                + $"To try again, run kafka-cluster.sh unregister-controller --id {id}.");
        }
    }
}
