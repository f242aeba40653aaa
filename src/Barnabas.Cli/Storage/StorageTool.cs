using System.CommandLine;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Features;
using Barnabas.Tools.Running;

namespace Barnabas.Cli.Storage;

/// <summary><c>kafka-storage</c>: formats a node's log directories and shows information about them. Needs no broker.</summary>
internal sealed class StorageTool : Tool
{
    internal override string Name => "storage";

    internal override string Summary => "Formats the log directories of a node, and shows what they are formatted for; needs no broker.";

    internal override string[] Examples => ["format --config config/server.properties --cluster-id $(barnabas storage "
        + "random-uuid)", "info --config config/server.properties"];

    internal override IEnumerable<Option> Options => [];

    internal override IEnumerable<Tool> Subtools =>
    [
        new InfoTool(), new FormatTool(), new MoveVotersTool(), new RecoverQuorumTool(), new ReplayJournalTool(),
        new ReadJournalTool(), new VersionMappingTool(), new FeatureDependenciesTool(), new RandomUuidTool(),
    ];

    internal override Task<int> RunAsync(Invocation run) => throw new UsageException($"Specify a command: {string.Join(", ", Subtools.Select(static tool => tool.Name))}.");
}
