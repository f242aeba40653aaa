using System.Net.Sockets;
using System.Runtime.ExceptionServices;
using Barnabas.Broker.Authentication;
using Barnabas.Broker.Authorization;
using Barnabas.Broker.Background;
using Barnabas.Broker.Backups;
using Barnabas.Broker.Balancing;
using Barnabas.Broker.Configuration.Definitions;
using Barnabas.Broker.Controllers;
using Barnabas.Broker.Credentials;
using Barnabas.Broker.Discovery;
using Barnabas.Broker.DynamicConfigs;
using Barnabas.Broker.Elections;
using Barnabas.Broker.Fetching;
using Barnabas.Broker.Groups;
using Barnabas.Broker.Groups.Shares;
using Barnabas.Broker.Groups.Streams;
using Barnabas.Broker.Hosting;
using Barnabas.Broker.Http;
using Barnabas.Broker.Listeners;
using Barnabas.Broker.LogDirs;
using Barnabas.Broker.Maintenance;
using Barnabas.Broker.Membership;
using Barnabas.Broker.Metadata;
using Barnabas.Broker.Modes;
using Barnabas.Broker.Monitoring;
using Barnabas.Broker.Partitions;
using Barnabas.Broker.Parts;
using Barnabas.Broker.Producing;
using Barnabas.Broker.Quotas;
using Barnabas.Broker.RemoteLogs;
using Barnabas.Broker.Replication;
using Barnabas.Broker.Requests;
using Barnabas.Broker.Schemas;
using Barnabas.Broker.ShareState;
using Barnabas.Broker.Sharing;
using Barnabas.Broker.Sharing.DeadLetters;
using Barnabas.Broker.Sickness;
using Barnabas.Broker.Status;
using Barnabas.Broker.Telemetry;
using Barnabas.Broker.Tiering;
using Barnabas.Broker.Tls;
using Barnabas.Broker.Topics;
using Barnabas.Broker.Transactions;
using Barnabas.Broker.ZooKeeperMode;
using Barnabas.Network.Serving;
using Barnabas.Protocol.Wire;
using Barnabas.Raft;
using Barnabas.Storage.Tiering.Catalog;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Lifecycle;

/// <summary>
/// The list of a node's parts, without those that its mode lacks. To add a feature, add its <see cref="NodePart"/> after the
/// parts that it uses.
/// </summary>
internal sealed class BrokerParts
{
    private readonly ListenersPart _controllers;
    private readonly ListenersPart _clients;

    private BrokerParts(NodeSetup setup, PartList parts)
    {
        var (node, tls, links, _, context, _) = setup;
        bool isKRaft = !node.Configuration.ZooKeeper.IsMode;
        bool isBroker = node.Configuration.IsBroker;
        if (node.Configuration.Get(TlsConfigs.SslReloadIntervalMs) > 0)
        {
            // First, because a node may need the renewed certificate to finish its start.
            parts.Add(new CertificateWatch(node, tls));
        }

        if (node.Audit is { } audit)
        {
            // Early, so that it stops after the last request.
            parts.Add(new AuditPart(node, audit));
        }

        node.Checks.AddInstant("its certificates", new CertificateCheck(tls).Run);
        var storage = parts.Add(new StoragePart(node, context));
        Storage = storage;
        var stalls = parts.Add(new StalledDisks(node, context.Watch, storage.Logs));
        parts.Add(new SlowDisks(node, context.Watch, storage.Logs));
        if (node.Configuration.ZooKeeper.HasMetadataLog)
        {
            parts.Add(new MetadataDirectoryPart(node.Configuration, storage));
        }

        var metadata = parts.Add(OpenMetadata(setup, storage));
        parts.Add(new ConfigsPart(node, metadata.Image) { Voters = () => metadata.Source is QuorumMetadata source ? source.Voters.Keys : [] });
        var authentication = parts.Add(new AuthenticationPart(node, metadata.Image));
        var authorization = parts.Add(new AuthorizationPart(node, metadata.Source));
        parts.Add(new CredentialsPart(node, metadata.Image));
        var quotas = parts.Add(new QuotasPart(node, metadata.Image));
        var topics = parts.Add(new TopicsPart(node, metadata));
        RemoteTierPart? remote = context.RemoteCatalog is { } catalog ? parts.Add(new RemoteTierPart(node, catalog, metadata.Image)) : null;
        RemoteTier? tier = remote?.Tier;
        var replication = parts.Add(new ReplicationPart(node, links, storage, metadata, tier));
        var cluster = parts.Add(new DiscoveryPart(node, links, metadata));
        if (isBroker)
        {
            parts.Add(new ElectionsPart(node, metadata, replication.Partitions, storage.Logs, cluster.Peers));
            parts.Add(new RepairSourcesPart(node, metadata, replication.Unhealthy, cluster.Peers));
        }

        var users = new UserTraffic(node.Instruments, node.Configuration.Monitoring.MaxSeries, node.Time);
        var requests = new RequestMetrics(node.Instruments, replication.Traffic, users, node.Time);
        _controllers = parts.Add(new ListenersPart(node, isOfController: true, tls, authentication.Sasl, () => Dispatcher(Handlers!.Controller, null)));
        var following = parts.Add(new FollowingPart(node, metadata));
        _clients = parts.Add(new ListenersPart(node, isOfController: false, tls, authentication.Sasl, () => Dispatcher(Handlers!.Broker, quotas.Clients)));
        parts.Add(new RevokedSessions(node, _controllers, _clients));

        // Declared in both modes, so that the same dashboards fit.
        var shareMetrics = new ShareStateMetrics(node.Instruments);
        ShareStatePart? shares = isKRaft
            ? parts.Add(new ShareStatePart(node, links, metadata, replication.Partitions, topics.Creation, shareMetrics))
            : null;
        ShareState = shares?.Store ?? new NoShareState();
        var groups = parts.Add(new GroupsPart(node, metadata, replication.Partitions, cluster.Peers, ShareState));
        if (isKRaft)
        {
            parts.Add(new ShareGroupsPart(metadata, groups));
            parts.Add(new StreamsGroupsPart(node, metadata, groups.Coordinator));
        }

        var transactions = parts.Add(new TransactionsPart(node, links, metadata, replication.Partitions, groups.Coordinator, cluster.Peers));
        parts.Add(new CoordinatorLookupPart(node, metadata, topics, groups, transactions, shares?.Coordinator));
        Schemas = parts.Add(new SchemasPart(node, links, metadata, context, replication.Partitions, groups.Coordinator, authorization.Authorizer));
        RegistryEndpoint = new(() => new(node, tls, authentication.Sasl, Schemas, metadata.Image));
        var producers = parts.Add(new ProducerMemory(node, replication.Partitions, context));
        var producing = parts.Add(new ProducingPart(node, metadata, replication, transactions, Schemas, producers));
        parts.Add(new FetchingPart(node, metadata, replication));
        if (shares is not null && isBroker)
        {
            var letters = parts.Add(new DeadLettersPart(node, links, metadata, replication.Partitions, producing, context.Threads));
            parts.Add(new SharingPart(node, metadata, replication.Partitions, context.Threads, shares, letters.Writer));
        }

        parts.Add(new MembershipPart(node, metadata, following, storage, replication, _clients));
        ModeChecks checks = isKRaft ? ChecksOfKRaft(setup, storage, metadata, replication) : ModeChecks.None;
        var maintenance = new MaintenancePart(node, checks, storage, metadata, replication);
        if (isBroker)
        {
            parts.Add(new SicknessPart(node, metadata, replication, _clients, context.Watch) { IsCompacting = () => maintenance.IsCompacting });
        }

        parts.Add(maintenance);
        TieringPart? tiering = null;
        if (remote is not null && metadata.Source is QuorumMetadata quorum)
        {
            Func<Task> createTopic = () => topics.Creation.CreateAsync([RemoteMetadataRecords.Topic]);
            tiering = parts.Add(new TieringPart(node, links, remote, quorum, replication.Partitions, context.Threads, createTopic));
            node.Checks.AddInstant("tiered storage", tiering.Report.Check);
            var points = parts.Add(new PointsPart(
                node, links, quorum, remote.Tier, replication.Partitions, transactions.Commits, transactions.Shards, context.Threads));
            parts.Add(new BackupPart(
                node, metadata, remote.Tier, points, replication.Partitions, groups.Coordinator.AskAsync, shares!.Coordinator.AskAsync, context.Threads));
        }
        else if (isKRaft && isBroker)
        {
            BackupLog.Absent(node.Logging.CreateLogger<BackupPart>());
        }

        if (node.Configuration.ZooKeeper.Endpoint is { } address)
        {
            parts.Add(new ZnodeEndpoint(node.Options, address, node.Identity, node.Memory));
        }

        if (isBroker)
        {
            parts.Add(new BalancerPart(node, links, metadata));
            parts.Add(new TopicGrowthPart(node, metadata, storage.Logs));
        }

        var pushed = parts.Add(new ClientMetricsPart(node));
        if (isKRaft && isBroker && node.Configuration.Monitoring.IsExported)
        {
            parts.Add(new TelemetryPart(node, pushed.Instances));
        }

        parts.Add(new MemoryReport(
            node, producers.RefreshAsync, groups.Coordinator.Memory!.RefreshAsync, transactions.Coordinator.Memory!.RefreshAsync));
        parts.Add(new UsersPart(node, users, metadata.Image));
        parts.Add(new StatusPart(node, links, metadata.Source, replication.Partitions));
        Monitor = parts.Add(new NodeMonitor(node, metadata.Source, stalls, pushed.Instances, _clients, _controllers)
        {
            Partitions = replication.Partitions,
            Tiering = tiering?.Report,
        });

        metadata.Subscribe(parts.Parts);
        Handlers = new(
            parts.Parts,
            metadata.Source,
            node.Configuration.InterBrokerListenerName,
            handler => node.Options.Decorate(authorization.Guard(node.Changes.Watch(handler, metadata.Image))));
        Node = node;
        List = parts;
        Tls = tls;
        Metadata = metadata.Source;
        Partitions = replication.Partitions;
        Local = new LocalRequests(Handlers.Broker, context.Threads);

        RequestDispatcher Dispatcher(HandlerTable handlers, ClientQuotas? limits) =>
            new(handlers, context.Threads, limits, requests, node.Time, node.Logging.CreateLogger<RequestDispatcher>());
    }

    public NodeContext Node { get; }

    public PartList List { get; }

    public StoragePart Storage { get; }

    public NodeTls Tls { get; }

    public INodeMetadata Metadata { get; }

    public BrokerHandlers Handlers { get; }

    public NodeMonitor Monitor { get; }

    public PartitionTable Partitions { get; }

    public LocalRequests Local { get; }

    public SchemasPart Schemas { get; }

    public IShareStateStore ShareState { get; }

    public Lazy<RegistryEndpoint> RegistryEndpoint { get; }

    /// <summary>The server for the client listeners or, on a controller-only node, for the controller listeners.</summary>
    public SocketServer Server => _clients.Server ?? _controllers.Server!;

    public static async Task<BrokerParts> StartAsync(BrokerOptions options, CancellationToken cancellation)
    {
        NodeSetup setup = await NodeSetup.RunAsync(options, cancellation).ConfigureAwait(false);
        PartList parts = new(setup.Node);
        try
        {
            BrokerParts broker = new(setup, parts);
            cancellation.ThrowIfCancellationRequested();
            await parts.StartAsync(cancellation).ConfigureAwait(false);
            return broker;
        }
        catch (Exception failure)
        {
            await parts.DisposeAsync().ConfigureAwait(false);
            if (failure is ControllerUnavailableException or IOException or RaftStorageException or SocketException or NotSupportedException or InvalidDataException)
            {
                throw new BrokerStartException(failure.Message, failure);
            }

            throw;
        }
    }

    private static ModeChecks ChecksOfKRaft(NodeSetup setup, StoragePart storage, MetadataPart metadata, ReplicationPart replication)
    {
        NodeContext node = setup.Node;
        var elections = new BlockedElections(node.Options, replication.Partitions, storage.Withdrawn, metadata.Source, node.Fail);
        return new ModeChecks(
            () => storage.Context.Try("Reserving space for the metadata log", setup.Disk.Replenish), elections.Check);
    }

    private static MetadataPart OpenMetadata(NodeSetup setup, StoragePart storage)
    {
        NodeContext node = setup.Node;
        if (node.Failed.Exception?.InnerException is { } failedDirectory)
        {
            ExceptionDispatchInfo.Throw(failedDirectory);
        }

        Guid incarnation = KafkaUuid.Create(node.NewRandom());
        NodeTasks tasks = node.NewTasks(node.Logging.CreateLogger(BrokerLog.Name));
        INodeMetadata source = node.Configuration.ZooKeeper.IsMode
            ? new ZooKeeperMetadata(
                node.Options, node.Current, setup.Links, setup.Prepared, storage.Logs, storage.Withdrawn, storage.Context, tasks, node.NewRandom())
            : new QuorumMetadata(node.Options, node.Current, setup.Links, setup.Prepared, storage.Logs, storage.Context, tasks, node.NewRandom(), incarnation);
        return new(node, storage, source, incarnation, tasks);
    }
}
