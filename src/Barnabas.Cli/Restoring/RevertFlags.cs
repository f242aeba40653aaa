using System.CommandLine;
using Barnabas.Broker.Configuration;
using Barnabas.Cli.Storage;
using Barnabas.Protocol.Copying;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Running;

namespace Barnabas.Cli.Restoring;

/// <summary>The flags of a revert. A command that does more can replace a flag, to describe it in its own words.</summary>
internal sealed class RevertFlags
{
    private BrokerConfiguration? _node;

    public IEnumerable<Option> All =>
        [Config, Container, Since, Until, NearSince.Flag, NearUntil.Flag, UndoTombstones, DryRun, AcceptLoss, Confirmation.Yes, .. Connection.All];

    public Option<string?> Config { get; init; } =
        Flags.Text("--config", "file", "Any broker's configuration, which names the object store.");

    public Option<bool> Container { get; init; } =
        Flags.Switch("--container", "Takes the configuration from KAFKA_... variables, as server start --container does.");

    public Option<string?> Since { get; init; } = Flags.Text(
        "--since", "time", "When the wrong writes began: a time such as 2026-01-31T12:00 (UTC), or a while ago such as 2h.");

    public Option<string?> Until { get; init; } =
        Flags.Text("--until", "time", "When they ended (default: now). A key that was written after this time keeps its value.");

    public CutDecision NearSince { get; } = new("--since", isStart: true);

    public CutDecision NearUntil { get; } = new("--until", isStart: false);

    public Option<bool> UndoTombstones { get; } =
        Flags.Switch("--undo-tombstones", "Also brings back the keys that were deleted between the two times, including erased personal data.");

    public Option<bool> DryRun { get; init; } = Flags.Switch("--dry-run", "Counts the keys, and changes nothing.");

    public Option<bool> AcceptLoss { get; init; } =
        Flags.Switch("--accept-loss", "Continues although the backup lacks records. A key may then get an older value, or a tombstone.");

    /// <summary>Null unless the command needs a schema registry.</summary>
    public Option<string?>? Registry { get; init; }

    public Connection Connection => field ??= new Connection
    {
        Registry = Registry,
        HasDefaults = true,
        NodeServers = () => AddressOf(_node),
        ClientId = CopyEnvelope.RestoreClientId,
        OnlyReads = static parsed => parsed.CommandResult.Command.Options.Any(flag => flag.Name == "--dry-run" && parsed.Has(flag)),
    };

    public Confirmation Confirmation => field ??= new Confirmation(Connection);

    /// <summary>Reads the node's settings. Its listener then becomes the default of <see cref="Connection"/>.</summary>
    public BrokerConfiguration LoadNode(Invocation run) =>
        _node = run.Has(Container) ? RestoreTool.OfContainer(run.Get(Config)) : NodeConfiguration.Load(run.Require(Config));

    private static string? AddressOf(BrokerConfiguration? node)
    {
        if (node?.Listeners.FirstOrDefault(one => one.Port > 0 && !node.ControllerListenerNames.Contains(one.Name)) is not { } listener)
        {
            return null;
        }

        string host = listener.Host is null or "" or "0.0.0.0" or "::" ? "localhost" : listener.Host;
        return $"{(host.Contains(':') ? $"[{host}]" : host)}:{listener.Port}";
    }
}
