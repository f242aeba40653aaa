using System.CommandLine;
using System.Globalization;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Configuration.Definitions;
using Barnabas.Cli.Restoring.Backups;
using Barnabas.Cli.Server;
using Barnabas.Cli.Storage;
using Barnabas.Client.Administration;
using Barnabas.Metadata.Features;
using Barnabas.Protocol.Copying;
using Barnabas.Protocol.MetadataRecords;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.Wire;
using Barnabas.Raft;
using Barnabas.Storage.Context;
using Barnabas.Storage.Tiering.Layout;
using Barnabas.Storage.Tiering.Stores;
using Barnabas.Threading;
using Barnabas.Tools.CommandLine;
using Barnabas.Tools.Groups;
using Barnabas.Tools.Running;

namespace Barnabas.Cli.Restoring;

/// <summary><c>barnabas restore</c>. For a lost cluster it runs once on each node, in place of <c>storage format</c>.</summary>
internal sealed class RestoreTool : Tool
{
    internal override string Name => "restore";

    internal override string Summary =>
        "Checks the backup in the remote store, or restores a topic or, node by node, a cluster, also to an earlier time.";

    internal override string[] Examples =>
    [
        "--config config/server.properties --verify --bootstrap-server localhost:9092",
        "--config config/server.properties --topic orders --bootstrap-server localhost:9092",
        "--config config/server.properties --topic orders --since 2h --bootstrap-server localhost:9092",
        "--config config/server.properties --list",
        "--config config/server.properties --topic orders --at 2h --as orders-before --bootstrap-server localhost:9092",
        "--config config/server.properties --dry-run",
        "--config config/server.properties --cluster-id tUhPDcXgTYqq51kyxS8Cjg",
    ];

    internal override IEnumerable<Option> Options =>
    [
        Config, Container, ClusterId, DryRun, List, Verify, Deep, Force, Brokers, From, RehearseFrom, At, Point, AcceptLoss,
        .. Cluster.Quorums, Cluster.AddScram, .. OneTopic.Options, .. Connection.All,
    ];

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

    private Option<bool> List { get; } = Flags.Switch("--list", "Shows the times that can be restored, and the deleted topics.");

    private Option<string?> RehearseFrom { get; } = Flags.Text(
        "--rehearse-from", "file", "Only reads the backup, from the store that this configuration names. The node's own store must be empty.");

    private Option<string?> At { get; } = Flags.Text(
        "--at", "time", "The newest consistent restore point at or before a time such as 2026-01-31T12:00 (UTC), or a while ago such as 2h.");

    private Option<string?> Point { get; } = Flags.Text(
        "--point", "number|latest", "The restore point (default: the newest consistent one). With latest, transactions may be partial.");

    private Option<bool> AcceptLoss { get; } = Flags.Switch("--accept-loss", "Continues although the object store has lost "
        + "some of the records.");

    private Option<bool> Verify { get; } = Flags.Switch(
        "--verify", "Changes nothing, and exits with 1 if the backup is damaged or too old, or lacks what --bootstrap-server has.");

    private Option<bool> Deep { get; } = Flags.Switch("--deep", "With --verify, also downloads all records and checks their checksums.");

    private TopicRestore OneTopic => field ??= new TopicRestore(Connection);

    private Connection Connection { get; } = new()
    {
        HasDefaults = true,
        ClientId = CopyEnvelope.RestoreClientId,
        OnlyReads = static parsed => parsed.CommandResult.Command.Options.Any(flag => flag.Name is "--verify" or "--dry-run" && parsed.Has(flag)),
    };

    internal override async Task<int> RunAsync(Invocation run)
    {
        BrokerConfiguration node = Node
            ?? (run.Has(Container) ? OfContainer(run.Get(Config)) : NodeConfiguration.Load(run.Require(Config)));
        var request = new RestoreRequest(node, ClusterIdOf(run))
        {
            From = BackupOf(run.Get(From)),
            Brokers = BrokersOf(run.Get(Brokers)),
            Point = run.Get(Point),
            AcceptsLoss = run.Has(AcceptLoss),
            IsForced = run.Has(Force),
            IsDryRun = run.Has(DryRun),
        };
        if (request.ClusterId is { } id && (id.Length == 0 || id.Any(static c => char.IsWhiteSpace(c) || char.IsControl(c))))
        {
            throw new UsageException($"--cluster-id is '{id}'. Take an id from barnabas storage random-uuid.");
        }

        try
        {
            request = request with { AtMs = await TimeOfAsync(run, request).ConfigureAwait(false) };
            return await RestoreAsync(run, request).ConfigureAwait(false);
        }
        catch (RestoreException refusal)
        {
            throw new ToolException(refusal.Lines, refusal);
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

    internal static IObjectStore Open(StoreAddress address, TimeProvider time, bool mayBeEmpty = false) =>
        ObjectStoreFactory.Open(address, new StoreContext(Threads.System, time) { ExpectsObjects = () => !mayBeEmpty });

    internal static StoreAddress AddressOf(BrokerConfiguration node, bool isOfRehearsal = false)
    {
        if (node.ZooKeeper.IsMode || node.ZooKeeper.IsMigrating)
        {
            throw new ToolException(
                "A restored cluster runs in KRaft mode. Remove zookeeper.connect from the configuration, and set process.roles.");
        }

        var settings = RemoteStoreSettings.Read(node);
        string place = isOfRehearsal ? "to an empty bucket, prefix or directory for the rehearsal" : "as in the old cluster";
        return settings.Address ?? throw new ToolException(settings.Unsupported is { } reason
            ? $"The store cannot be read: {reason}."
            : $"The configuration names no store. Set {TieredStorageConfigs.RemoteStorageUrl.Name} {place}.");
    }

    /// <summary>For the commands that repair a running cluster.</summary>
    internal static StoreAddress AddressOfRunning(BrokerConfiguration node) => RemoteStoreSettings.Read(node) is { Address: null, Unsupported: null }
        ? throw new ToolException($"This command needs a backup, but the configuration has no {TieredStorageConfigs.RemoteStorageUrl.Name}. "
            + "If the cluster has a backup, name a broker's own configuration. Otherwise see docs/operate/backups.md.")
        : AddressOf(node);

    internal static BrokerConfiguration OfContainer(string? file)
    {
        try
        {
            // The node's start logs the warnings.
            return new EffectiveSettings(file, [], ContainerEnvironment.OfThisProcess()).Configuration;
        }
        catch (Exception failure) when (failure is ConfigurationException or IOException or UnauthorizedAccessException)
        {
            throw new ToolException($"The container's configuration cannot be used: {failure.Message}", failure);
        }
    }

    /// <summary>The file may be a node's configuration, or name only the store.</summary>
    private static BrokerConfiguration OfOriginal(string file)
    {
        try
        {
            Dictionary<string, string> properties = PropertiesReader.ReadFile(file);
            properties.TryAdd(ServerConfigs.NodeId.Name, properties.GetValueOrDefault(ServerConfigs.BrokerId.Name, "1"));
            return BrokerConfiguration.Parse(properties);
        }
        catch (Exception failure) when (failure is ConfigurationException or IOException or UnauthorizedAccessException)
        {
            throw new ToolException($"--rehearse-from: {file} cannot be used: {failure.Message}", failure);
        }
    }

    internal static Guid? BackupOf(string? text)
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

    private async Task<int> RestoreAsync(Invocation run, RestoreRequest request)
    {
        StoreAddress address = AddressOf(request.Node, isOfRehearsal: run.Has(RehearseFrom));
        using IObjectStore store = Open(address, run.Context.Time, mayBeEmpty: run.Has(RehearseFrom));
        var segments = new RemoteSegments(store, address.KeyPrefix);
        if (run.Has(List))
        {
            PointHistory history = await PointHistory.RequireAsync(store, request.From, run.Cancellation).ConfigureAwait(false);
            await HistoryText.ShowAsync(run, history).ConfigureAwait(false);
            return 0;
        }

        if (run.Has(OneTopic.Topic))
        {
            return await OneTopic.RunAsync(run, segments, request).ConfigureAwait(false);
        }

        using var progress = new RestoreProgress(run, static bytes => $"{bytes >> 20} MiB");
        var context = new RestoreContext(new StorageContext(run.Context.Time, run.Context.Random), run.Context.Random)
        {
            Tell = run.Context.Error.WriteLine,
            OnProgress = progress.Show,
        };
        if (run.Has(Verify))
        {
            run.Results.Tell($"Verdict: {await VerifyAsync(run, segments, request, context).ConfigureAwait(false)}");
            return 0;
        }

        run.Results.Tell(await RestoreNodeAsync(run, segments, request, context).ConfigureAwait(false));
        return 0;
    }

    /// <summary>Returns the conclusion.</summary>
    private async Task<string> RestoreNodeAsync(Invocation run, RemoteSegments segments, RestoreRequest request, RestoreContext context)
    {
        BrokerConfiguration node = request.Node;
        StoreAddress? address = run.Get(RehearseFrom) is { } file ? AddressOf(OfOriginal(file)) : null;
        using IObjectStore? original = address is null ? null : Open(address, run.Context.Time);
        var users = Cluster.Credentials(run, MetadataVersion.Latest).Select(static record => (UserScramCredentialRecord)record.Message);
        request = request with
        {
            Original = original is null ? null : new RemoteSegments(original, address!.KeyPrefix),
            AddedMechanisms = [.. users.Select(static user => user.Mechanism)],
            WritesMetadata = HasMetadata(run, node),
        };
        var restore = new NodeRestore(segments, request, context, run.Cancellation);
        if (request.IsDryRun)
        {
            var (provisional, refusals) = await restore.DryRunAsync().ConfigureAwait(false);
            RestoreText.Show(run.Results, provisional, refusals);
            return "This was a dry run, so nothing has changed.";
        }

        RestorePlan plan = await restore.RunAsync(version => QuorumOf(run, node, version)).ConfigureAwait(false);
        RestoreText.Show(run.Results, plan, []);
        string id = plan.Cluster.ClusterId;
        if (!plan.IsRehearsal && run.Get(Config) is { } own && InitFolder.AfterRestore(own, node.NodeId, id) is { } note)
        {
            run.Results.Tell(note);
        }

        return $"Node {node.NodeId} is restored for cluster {id}. Restore all other nodes before you start this node.";
    }

    /// <summary>Returns the conclusion. Only a flag names the cluster, since a default one may have nothing to do with this store.</summary>
    private async Task<string> VerifyAsync(Invocation run, RemoteSegments segments, RestoreRequest request, RestoreContext context)
    {
        await using AdminClient? admin = Connection.All.Any(run.Has) ? await run.OpenAdminAsync(Connection).ConfigureAwait(false) : null;
        var check = new BackupCheck(segments, request, context, run.Cancellation)
        {
            DescribeClusterAsync = admin is null ? null : () => LiveClusterReader.ReadAsync(admin, run.Cancellation),
        };
        var (plan, shortfalls) = await check.RunAsync(run.Has(Deep)).ConfigureAwait(false);
        RestoreText.ShowChecked(run.Results, plan, check);
        if (shortfalls.Count > 0)
        {
            throw new ToolException(["A restore would fail, or would lack data.", .. shortfalls]);
        }

        return admin is null
            ? "The object store has a complete, recent restore point. To compare the backup with the running cluster, "
                + "add --bootstrap-server."
            : "The backup has all records that the cluster had when this check began, except for any excluded topics.";
    }

    /// <summary>Refuses flags that the task would ignore, so that a forgotten one never restores the whole cluster.</summary>
    private string? ClusterIdOf(Invocation run)
    {
        if (run.Has(List))
        {
            run.Refuse("--list", [ClusterId, Force, Brokers, Verify, Deep, RehearseFrom, At, Point, AcceptLoss, .. OneTopic.Options]);
            return null;
        }

        if (run.Has(RehearseFrom))
        {
            run.Refuse("--rehearse-from", [Force, Verify, .. OneTopic.Options]);
        }

        if (run.Has(OneTopic.Topic))
        {
            run.Refuse("--topic", ClusterId, Force, Brokers, Verify, Deep);
            run.Refuse(OneTopic.Since.Name, run.Has(OneTopic.Since) ? [At, Point] : []);
            return null;
        }

        if (run.Has(Verify))
        {
            run.Refuse("--verify", [ClusterId, Force, At, Point, AcceptLoss, .. OneTopic.Options]);
            return null;
        }

        run.Refuse("a restore of the whole cluster", [Deep, .. OneTopic.Options, .. Connection.All]);
        return run.Has(DryRun) ? run.Get(ClusterId) : run.Require(ClusterId);
    }

    private async Task<long?> TimeOfAsync(Invocation run, RestoreRequest request)
    {
        if (run.Get(At) is not { } text)
        {
            return null;
        }

        run.Refuse(At.Name, Point);
        try
        {
            return text == "start" ? PointHistory.Start : TimeArguments.Past(At.Name, text, run.Context.NowMs, "start");
        }
        catch (UsageException mistake)
        {
            using IObjectStore store = Open(AddressOf(run.Get(RehearseFrom) is { } file ? OfOriginal(file) : request.Node), run.Context.Time);
            PointHistory history = await PointHistory.RequireAsync(store, request.From, run.Cancellation).ConfigureAwait(false);
            throw new UsageException($"{mistake.Message} {history.DescribeRange()}");
        }
    }

    private bool HasMetadata(Invocation run, BrokerConfiguration node) =>
        node.IsController && (node.QuorumVoters.Count > 0 || !run.Has(Cluster.NoInitialControllers));

    private FirstQuorum QuorumOf(Invocation run, BrokerConfiguration node, MetadataVersion version) =>
        new(HasMetadata(run, node), Cluster.VotersOf(run, node), Cluster.Credentials(run, version));
}
