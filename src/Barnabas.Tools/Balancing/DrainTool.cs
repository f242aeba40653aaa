using System.CommandLine;
using Barnabas.Client.Administration.Configs;
using Barnabas.Metadata.Balancing;
using Barnabas.Protocol.Errors;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.Balancing;

/// <summary><c>barnabas drain</c>: cordons a broker or one of its log directories, and moves all replicas away.</summary>
internal sealed class DrainTool : Tool
{
    private const string Cordon = "cordoned.log.dirs";

    internal override string Name => "drain";

    internal override string Summary => "Moves all replicas off a broker or a disk.";

    internal override string[] Examples =>
        ["--bootstrap-server localhost:9092 --broker 4", "--bootstrap-server localhost:9092 --broker 4 --log-dir /disk-2/kafka"];

    internal override IEnumerable<Option> Options => [Broker, Directory, Unregister, DryRun, Throttle, .. Connection.All];

    private Connection Connection { get; } = new();

    private Option<int?> Broker { get; } = Flags.Number("--broker", "id", "The broker to empty. It may be down.");

    private Option<string?> Directory { get; } = Flags.Text("--log-dir", "path", "Empties only this log directory of the broker.");

    private Option<bool> Unregister { get; } = Flags.Switch("--unregister", "Also unregisters the broker, which must have stopped for good.");

    private Option<bool> DryRun { get; } = Flags.Switch("--dry-run", "Prints the plan, and changes nothing.");

    private Option<string?> Throttle { get; } = Quantities.ThrottleFlag();

    internal override async Task<int> RunAsync(Invocation run)
    {
        int id = run.Require(Broker);
        long? throttle = Quantities.Rate(run, Throttle);
        if (run.Has(Unregister))
        {
            run.Refuse(Unregister.Name, Directory);
        }

        await using var work = await BalanceRun.OpenAsync(run, Connection).ConfigureAwait(false);
        ClusterSnapshot cluster = await work.MeasureAsync().ConfigureAwait(false);
        string? path = Check(run, cluster, id);
        Goals goals = Goals.Of(cluster, throttle) with { UpTo = Goal.Factor, DrainedBroker = id, DrainedDirectory = path };
        BalancePlan plan = PlanReport.Show(run, cluster, goals);
        if (run.Has(DryRun))
        {
            return 0;
        }

        await work.RequireRightsAsync(plan).ConfigureAwait(false);
        var settings = cluster.IsUp(id) ? await SettingsAsync(run, work, id).ConfigureAwait(false) : [];
        bool isCordoned = await CordonAsync(run, work, id, path, settings).ConfigureAwait(false);
        await work.ExecuteAsync(cluster, goals).ConfigureAwait(false);
        run.Results.Tell(path is null ? $"Broker {id} has no replicas left." : $"{path} of broker {id} has no replicas left.");
        if (path is null)
        {
            await RetireAsync(run, work, id).ConfigureAwait(false);
        }
        else if (MetadataDirectory(settings) == path)
        {
            run.Results.Tell(
                "It still holds the metadata log. While the node is stopped, move __cluster_metadata-0 and meta.properties "
                + "to a new directory, and set metadata.log.dir to that.");
        }

        if (isCordoned)
        {
            run.Results.Tell(
                $"It stays cordoned until: barnabas configs --alter --entity-type brokers --entity-name {id} --delete-config {Cordon}");
        }

        return 0;
    }

    /// <summary>Returns the directory to empty as the broker spells it, or null for all.</summary>
    private string? Check(Invocation run, ClusterSnapshot cluster, int id)
    {
        // Older clusters do not list a broker that is down and empty.
        if (!cluster.Brokers.TryGetValue(id, out var broker) && !run.Has(Unregister))
        {
            throw new ToolException($"There is no broker {id}. The brokers are {string.Join(", ", cluster.Brokers.Keys.Order())}.");
        }

        if (run.Has(Unregister) && cluster.IsUp(id))
        {
            throw new ToolException($"Broker {id} is running. Drain it without {Unregister.Name}, stop it, and then run this again.");
        }

        if (run.Get(Directory) is not { } asked)
        {
            return null;
        }

        string[] paths = [.. broker!.Disks.Select(static disk => disk.Path)];
        return Array.Find(paths, path => path == asked.TrimEnd('/', '\\')) ?? throw new ToolException(paths.Length == 0
            ? $"Broker {id} is down, so what is in {asked} is unknown. Start it, or drain the whole broker."
            : $"Broker {id} has no log directory {asked}. It has {string.Join(", ", paths)}.");
    }

    private static async Task<Dictionary<string, string?>> SettingsAsync(Invocation run, BalanceRun work, int id)
    {
        var described = await work.Admin.DescribeConfigsAsync([ConfigResource.Broker(id)], null, run.Cancellation).ConfigureAwait(false);
        return described.EnsureSuccess()[ConfigResource.Broker(id)].Entries.ToDictionary(static pair => pair.Key, static pair => pair.Value.Value);
    }

    private static async Task<bool> CordonAsync(Invocation run, BalanceRun work, int id, string? path, Dictionary<string, string?> settings)
    {
        string reason = settings.Count == 0 ? "it is down" : "its release has no cordons";
        if (settings.TryGetValue(Cordon, out string? present))
        {
            // The setting has to repeat the spelling of log.dirs.
            string? own = Array.Find(Items(settings.GetValueOrDefault("log.dirs")), item => item.TrimEnd('/', '\\') == path) ?? path;
            string value = own is null || present == "*" ? "*" : string.Join(',', Items(present).Union([own]));
            var resource = ConfigResource.Broker(id);
            Dictionary<ConfigResource, IReadOnlyCollection<ConfigAlteration>> changes = new() { [resource] = [ConfigAlteration.Set(Cordon, value)] };
            var outcomes = await work.Admin.IncrementalAlterConfigsAsync(changes, null, run.Cancellation).ConfigureAwait(false);
            if (outcomes[resource].Error is not { Code: ErrorCode.InvalidConfig or ErrorCode.InvalidRequest } error)
            {
                outcomes.EnsureSuccess();
                return true;
            }

            reason = error.Message.TrimEnd('.');
        }

        run.Results.Tell($"Broker {id} was not cordoned ({reason}), so new topics may still use it.");
        return false;
    }

    private async Task RetireAsync(Invocation run, BalanceRun work, int id)
    {
        var quorum = await StopCheck.QuorumAsync(work.Admin, run.Cancellation).ConfigureAwait(false);
        if (quorum?.Voters.Any(voter => voter.Id == id) == true)
        {
            run.Results.Tell(
                $"Node {id} is still a voter of the metadata quorum. Add another controller, and remove this one with "
                + "'barnabas metadata-quorum remove-controller'.");
        }

        if (quorum is null)
        {
            run.Results.Tell("It can be stopped. A cluster on ZooKeeper needs no unregistering.");
        }
        else if (run.Has(Unregister))
        {
            await work.Admin.UnregisterBrokerAsync(id, null, run.Cancellation).ConfigureAwait(false);
            run.Results.Tell($"Broker {id} is unregistered. A new broker with this id inherits its dynamic settings, such as {Cordon}.");
        }
        else
        {
            run.Results.Tell($"To retire it, stop it, and run this again with {Unregister.Name}.");
        }
    }

    private static string? MetadataDirectory(Dictionary<string, string?> settings)
    {
        string? paths = settings.GetValueOrDefault("metadata.log.dir") ?? settings.GetValueOrDefault("log.dirs") ?? settings.GetValueOrDefault("log.dir");
        return string.IsNullOrEmpty(settings.GetValueOrDefault("zookeeper.connect")) ? Items(paths).FirstOrDefault()?.TrimEnd('/', '\\') : null;
    }

    private static string[] Items(string? list) => list?.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries) ?? [];
}
