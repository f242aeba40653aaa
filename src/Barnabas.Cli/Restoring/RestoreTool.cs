using System.CommandLine;
using System.Globalization;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Configuration.Definitions;
using Barnabas.Cli.Server;
using Barnabas.Cli.Storage;
using Barnabas.Metadata.Features;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.Wire;
using Barnabas.Raft;
using Barnabas.Storage;
using Barnabas.Storage.Tiering.Layout;
using Barnabas.Storage.Tiering.Stores;
using Barnabas.Threading;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Running;

namespace Barnabas.Cli.Restoring;

/// <summary><c>barnabas restore</c>. It runs once on each node, in place of <c>storage format</c>.</summary>
internal sealed class RestoreTool : Tool
{
    internal override string Name => "restore";

    internal override string Summary =>
        "Rebuilds a lost cluster from its remote store. Run it on each new node, in place of storage format.";

    internal override string[] Examples =>
    [
        "--config config/server.properties --dry-run",
        "--config config/server.properties --cluster-id tUhPDcXgTYqq51kyxS8Cjg",
    ];

    internal override IEnumerable<Option> Options =>
        [Config, Container, ClusterId, DryRun, Force, Brokers, From, .. Cluster.Quorums, Cluster.AddScram];

    /// <summary>Takes the place of the flags that name a configuration.</summary>
    internal BrokerConfiguration? Node { get; init; }

    private NewClusterFlags Cluster { get; } = new();

    private Option<string?> Config { get; } =
        Flags.Text("--config", "file", "The node's configuration, which names the store and the empty directories.");

    private Option<bool> Container { get; } =
        Flags.Switch("--container", "Takes the configuration from KAFKA_... variables, as server start --container does.");

    private Option<string?> ClusterId { get; } =
        Flags.Text("--cluster-id", "id", "A new id for the cluster, the same on all nodes; storage random-uuid generates one.");

    private Option<bool> DryRun { get; } =
        Flags.Switch("--dry-run", "Says what would be restored and what would be lost, and changes nothing.");

    private Option<bool> Force { get; } = Flags.Switch("--force", "Takes over the store although its cluster seems to be running.");

    private Option<string?> Brokers { get; } =
        Flags.Text("--brokers", "id,...", "The brokers of the new cluster (default: the same ids as in the old one).");

    private Option<string?> From { get; } =
        Flags.Text("--from", "backup", "The id of the backup (default: that of the cluster that owns the store).");

    internal override async Task<int> RunAsync(Invocation run)
    {
        BrokerConfiguration node = Node
            ?? (run.Has(Container) ? OfContainer(run.Get(Config)) : NodeConfiguration.Load(run.Require(Config)));
        var request = new RestoreRequest(node, run.Has(DryRun) ? run.Get(ClusterId) : run.Require(ClusterId))
        {
            From = BackupOf(run.Get(From)),
            Brokers = BrokersOf(run.Get(Brokers)),
            IsForced = run.Has(Force),
            IsDryRun = run.Has(DryRun),
        };
        if (request.ClusterId is { } id && (id.Length == 0 || id.Any(static c => char.IsWhiteSpace(c) || char.IsControl(c))))
        {
            throw new UsageException($"--cluster-id is '{id}'. Take an id from barnabas storage random-uuid.");
        }

        try
        {
            await RestoreAsync(run, request).ConfigureAwait(false);
            return 0;
        }
        catch (Exception failure) when (failure is ObjectStoreException or ConfigurationException or InvalidRecordsException)
        {
            throw new ToolException(failure.Message, failure);
        }
        catch (Exception failure)
            when (failure is IOException or UnauthorizedAccessException or InvalidDataException or RaftStorageException)
        {
            throw new ToolException(
                [$"The log directories cannot be restored: {failure.Message}", "Fix that, and run the same command again."], failure);
        }
    }

    internal static IObjectStore Open(StoreAddress address, TimeProvider time) =>
        ObjectStoreFactory.Open(address, new StoreContext(Threads.System, time) { ExpectsObjects = static () => true });

    private static StoreAddress AddressOf(BrokerConfiguration node)
    {
        if (node.ZooKeeper.IsMode || node.ZooKeeper.IsMigrating)
        {
            throw new ToolException(
                "A restored cluster runs in KRaft mode. Remove zookeeper.connect from the configuration, and set process.roles.");
        }

        var settings = RemoteStoreSettings.Read(node);
        return settings.Address ?? throw new ToolException(settings.Unsupported is { } reason
            ? $"The store cannot be read: {reason}."
            : $"The configuration names no store. Set {TieredStorageConfigs.RemoteStorageUrl.Name} as in the old cluster.");
    }

    private static BrokerConfiguration OfContainer(string? file)
    {
        try
        {
            return BrokerConfiguration.Parse(ServerProperties.Read(file, [], ContainerEnvironment.OfThisProcess()));
        }
        catch (Exception failure) when (failure is ConfigurationException or IOException or UnauthorizedAccessException)
        {
            throw new ToolException($"The container's configuration cannot be used: {failure.Message}", failure);
        }
    }

    private static Guid? BackupOf(string? text)
    {
        if (text is null)
        {
            return null;
        }

        return KafkaUuid.TryParse(text, out Guid id)
            ? id
            : throw new UsageException($"--from is '{text}', but the id of a backup has {KafkaUuid.TextLength} characters.");
    }

    private static int[]? BrokersOf(string? text) => text?.Split(',', StringSplitOptions.TrimEntries)
        .Select(entry => int.TryParse(entry, NumberStyles.None, CultureInfo.InvariantCulture, out int id)
            ? id
            : throw new UsageException($"--brokers is '{text}'. Separate the ids with commas, as in 1,2,3."))
        .ToArray();

    private async Task RestoreAsync(Invocation run, RestoreRequest request)
    {
        // Mistakes in the flags and the directories must show before the store changes its owner.
        BrokerConfiguration node = request.Node;
        StoreAddress address = AddressOf(node);
        FirstQuorum? quorum = request.IsDryRun ? null : QuorumOf(run, node);
        var directories = new NodeDirectories(node, new StorageContext(run.Context.Time, run.Context.Random), run.Context.Random);
        string? occupied = directories.FindError(request.ClusterId);
        if (occupied is not null && !request.IsDryRun)
        {
            throw new ToolException(occupied);
        }

        using IObjectStore store = Open(address, run.Context.Time);
        var takeover = new StoreTakeover(new RemoteSegments(store, address.KeyPrefix), request, run.Context, run.Cancellation);
        RestorePlan plan = await takeover.RunAsync(check: provisional =>
        {
            // These fail if the metadata version has no SCRAM, or the directory is not writable.
            _ = Cluster.Credentials(run, RestoredMetadata.VersionOf(provisional.Cluster));
            _ = directories.Token();
        }).ConfigureAwait(false);
        if (quorum is null)
        {
            RestoreText.Show(run.Results, plan, [.. takeover.Refusals, .. occupied is null ? [] : new[] { occupied }]);
            run.Results.Tell("This was a dry run, so nothing has changed.");
            return;
        }

        quorum = quorum with { Credentials = Cluster.Credentials(run, RestoredMetadata.VersionOf(plan.Cluster)) };
        var registration = new NodeRegistration(plan.BackupIn(store), node, run.Cancellation);
        if (quorum.HasMetadata)
        {
            await registration.RequireSameQuorumAsync(plan, quorum).ConfigureAwait(false);
        }

        await registration.RequireOnlyCopyAsync(plan, directories.Token()).ConfigureAwait(false);
        directories.Fill(plan, quorum, run.Cancellation);
        RestoreText.Show(run.Results, plan, []);
        run.Results.Tell($"Node {node.NodeId} is restored for cluster {plan.Cluster.ClusterId}. Start it when all nodes are.");
    }

    private FirstQuorum QuorumOf(Invocation run, BrokerConfiguration node) =>
        new(HasMetadata: node.IsController && (node.QuorumVoters.Count > 0 || !run.Has(Cluster.NoInitialControllers)),
            Cluster.VotersOf(run, node),
            Cluster.Credentials(run, MetadataVersion.Latest));
}
