using System.CommandLine;
using Barnabas.Broker.Configuration;
using Barnabas.Metadata.Features;
using Barnabas.Metadata.Records;
using Barnabas.Raft.Formatting;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Running;

namespace Barnabas.Cli.Storage;

/// <summary>The flags for the first voters and users of a cluster, which <c>storage format</c> and <c>restore</c> share.</summary>
internal sealed class NewClusterFlags
{
    public Option<bool> Standalone { get; } = Flags.Switch("--standalone", "The quorum starts with this node as its only voter, and can grow (KIP-853).");

    public Option<string?> InitialControllers { get; } = Flags.Text(
        "--initial-controllers", "id@host:port:directory,...", "The initial voters, each with the id for its metadata directory. Use the same list on all of them.");

    public Option<string[]> AddScram { get; } = Flags.Texts(
        "--add-scram", "mechanism=[...]", "A user's SCRAM credential, for example SCRAM-SHA-256=[name=alice,password=alice-secret]; may be given several times.");

    public Option<bool> NoInitialControllers { get; } = Flags.Switch("--no-initial-controllers", "The node joins a quorum that other nodes start.");

    public Option[] Quorums => [Standalone, InitialControllers, NoInitialControllers];

    /// <returns>The initial voters, or null if they are configured or other nodes start the quorum.</returns>
    public InitialVoter[]? VotersOf(Invocation run, BrokerConfiguration configuration, bool isReplacement = false)
    {
        if (Quorums.Count(run.Has) > 1)
        {
            throw new UsageException($"{string.Join(" and ", Quorums.Where(run.Has).Select(static option => option.Name))} cannot be used together.");
        }

        bool isStatic = configuration.QuorumVoters.Count > 0;
        if (isStatic && (run.Has(Standalone) || run.Has(InitialControllers)))
        {
            throw new ToolException(
                "You cannot specify controller.quorum.voters and format the node with --initial-controllers or --standalone. If you want to use dynamic quorum, please remove controller.quorum.voters and specify controller.quorum.bootstrap.servers instead.");
        }

        if (run.Get(InitialControllers) is { } given)
        {
            return Storage.InitialControllers.Parse(configuration, given);
        }

        if (run.Has(Standalone))
        {
            return Storage.InitialControllers.Standalone(configuration, run.Context.Random);
        }

        if (run.Has(NoInitialControllers) && !isStatic && configuration is { IsController: true, QuorumBootstrapServers.Count: 0 })
        {
            // It would never find the quorum and, if it is a broker too, would lead one of its own.
            throw new ToolException(
                "With --no-initial-controllers the node joins an existing quorum, but its configuration names none. Set controller.quorum.bootstrap.servers, "
                + "or use --standalone to start a new quorum.");
        }

        // Without either key this broker forms a quorum of its own and needs no further information.
        return isStatic || isReplacement || run.Has(NoInitialControllers) || !configuration.IsController || configuration.QuorumBootstrapServers.Count == 0
            ? null
            : throw new ToolException(
                "Because controller.quorum.voters is not set on this controller, you must specify one of the following: --standalone, --initial-controllers, or --no-initial-controllers.");
    }

    public VersionedRecord[] Credentials(Invocation run, MetadataVersion version) => run.Has(AddScram) && !version.SupportsScram
        ? throw new ToolException("SCRAM is only supported in metadata.version 3.5-IV2 or later.")
        : [.. run.All(AddScram).Select(ScramArgument.Parse)];
}
