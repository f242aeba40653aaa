using Barnabas.Broker.Authentication;
using Barnabas.Broker.Authorization;
using Barnabas.Broker.Cluster;
using Barnabas.Broker.Configs;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Groups;
using Barnabas.Broker.History;
using Barnabas.Broker.Listeners;
using Barnabas.Broker.Membership;
using Barnabas.Broker.Metadata;
using Barnabas.Broker.Monitoring;
using Barnabas.Broker.Partitions;
using Barnabas.Broker.Replication;
using Barnabas.Broker.Requests;
using Barnabas.Broker.ZooKeeperMode;
using Barnabas.Broker.ZooKeeperMode.Membership;
using Barnabas.Metadata.Images;
using Barnabas.Network.Serving;
using Barnabas.Protocol.Wire;
using Barnabas.Raft;
using Barnabas.Raft.Log;
using Barnabas.Storage;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Disk;
using Barnabas.Storage.WriteBehind;
using Barnabas.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Lifecycle;

/// <summary>
/// The parts of a running broker: log directories, metadata, partitions, listeners and background work. They start in the order of their dependencies, and stop
/// in reverse. Owned by its <see cref="KafkaBroker"/>.
/// </summary>
internal sealed class BrokerParts
{
    /// <summary>The broker warns if it may open fewer files than this, which is enough for a few thousand clients and partitions in use.</summary>
    private const int FewOpenFiles = 10_000;

    private readonly ILogger _logger;
    private readonly LogManager _logs;
    private readonly INodeMetadata _metadata;
    private readonly ReplicationParts _replication;
    private readonly ZnodeEndpoint? _znodes;
    private readonly GroupCoordinator _groups;
    private readonly TransactionParts _transactions;
    private readonly BrokerSasl _sasl;
    private readonly SocketServer? _clientServer;
    private readonly SocketServer? _controllerServer;
    private readonly StorageLoop _storageLoop;
    private readonly CleanerLoop _cleaner;
    private readonly Completion _failed;

    private BrokerParts(
        BrokerIdentity identity,
        BrokerHandlers handlers,
        LogManager logs,
        INodeMetadata metadata,
        ReplicationParts replication,
        ZnodeEndpoint? znodes,
        GroupCoordinator groups,
        TransactionParts transactions,
        BrokerSasl sasl,
        SocketServer? clientServer,
        SocketServer? controllerServer,
        StorageLoop storageLoop,
        CleanerLoop cleaner,
        Completion failed,
        ILogger logger)
    {
        Identity = identity;
        Handlers = handlers;
        _logs = logs;
        _metadata = metadata;
        _replication = replication;
        _znodes = znodes;
        _groups = groups;
        _transactions = transactions;
        _sasl = sasl;
        _clientServer = clientServer;
        _controllerServer = controllerServer;
        _storageLoop = storageLoop;
        _cleaner = cleaner;
        _failed = failed;
        _logger = logger;
    }

    public BrokerIdentity Identity { get; }

    public BrokerHandlers Handlers { get; }

    public required NodeMonitor Monitor { get; init; }

    public required PartitionTable Partitions { get; init; }

    public required LocalRequests Local { get; init; }

    /// <summary>Has the listeners of clients or, on a node that is only a controller, those of the other nodes.</summary>
    public SocketServer Server => _clientServer ?? _controllerServer!;

    public MetadataImage Image => _metadata.Image;

    public Task Failed => _failed.Task;

    public static async Task<BrokerParts> StartAsync(BrokerOptions options, CancellationToken cancellation)
    {
        var configuration = options.Configuration;
        var logger = options.Logging.CreateLogger<KafkaBroker>();
        if (!configuration.IsSingleNode && !configuration.ZooKeeper.IsMode && configuration.ControllerListenerNames.Count == 0)
        {
            throw new BrokerStartException("This node is part of a cluster, so controller.listener.names must name the listener by which the controllers are reached.");
        }

        // Refuses an authorizer that cannot work, before anything is written.
        _ = AuthorizerSettings.Of(configuration);

        ConfigurationLog.WarnOfKeysWithoutEffect(logger, configuration);
        if (OpenFileLimit.OfProcess < FewOpenFiles)
        {
            BrokerLog.FewOpenFiles(logger, OpenFileLimit.OfProcess, OpenFileLimit.Share);
        }

        PreparedNode? node = null;
        if (configuration.ZooKeeper.IsMode)
        {
            node = await new Enrollment(options).RunAsync(cancellation).ConfigureAwait(false);
            configuration = configuration.WithNodeId(node.Identity.NodeId);
            options = options with { Configuration = configuration };
        }

        var current = new CurrentConfiguration(configuration);
        current.Changed += ConfigurationLog.WarnOfDynamicKeysWithoutEffect(logger);
        var tls = new NodeTls(current, options.Logging.CreateLogger<NodeTls>(), new(options.SystemProperties));
        var links = new NodeLinks(options, tls);
        var random = new Random(options.Seed);
        var history = new NodeHistory(configuration.NodeId, options.Time);
        var remembered = new HistoryLogging(options.Logging, history);
        var disk = new ReserveDisk(options.Disk, MetadataLog.PathIn(LogDirectory.FullPath(configuration.MetadataLogDir)));
        var storage = new StorageContext(options.Time, new Random(random.Next()))
        {
            Disk = disk,
            Logger = remembered.CreateLogger<LogManager>(),
            ProducerIdExpirationMs = () => current.Value.ProducerIdExpirationMs,
            CachedBytes = configuration.LogCacheBytes >= 0 ? configuration.LogCacheBytes : WriteBehindQueue.Unlimited,
            FollowerCachedBytes = RackAwareSelection.IsNamed(configuration.ReplicaSelectorClass) ? -1 : configuration.LogFollowerCacheBytes,
            Threads = new(options.Threads, "disk", () => current.Value.NumIoThreads),
            Background = options.Threads.Pool("disk background", () => current.Value.BackgroundThreads),
        };
        node ??= new LogDirectoryPreparation(configuration, storage, new Random(random.Next()), logger).Prepare(options.ClusterId);
        var identity = node.Identity;
        var failed = new Completion(options.Threads);
        var undo = new Stack<Func<ValueTask>>();
        try
        {
            var sasl = new BrokerSasl(options, current);
            undo.Push(sasl.DisposeAsync);
            INodeMetadata? metadata = null;
            var logs = OpenLogs(configuration, storage, failed, () => metadata?.ReportLostDirectory());
            undo.Push(() => Ended(logs));
            if (failed.Task.IsFaulted)
            {
                await failed.Task.ConfigureAwait(false);
            }

            cancellation.ThrowIfCancellationRequested();

            var partitions = new PartitionTable();
            var withdrawn = new WithdrawnReplicas();
            var incarnation = KafkaUuid.Create(random);
            metadata = configuration.ZooKeeper.IsMode
                ? new ZooKeeperMetadata(options, links, node, logs, withdrawn, storage, new Random(random.Next()))
                : new QuorumMetadata(options, links, node, logs, storage, new Random(random.Next()), incarnation);
            sasl.Image = () => metadata.Image;
            List<GuardedPublisher> guards = [];
            IMetadataPublisher Guarded(IMetadataPublisher subscriber)
            {
                guards.Add(new(subscriber, logger));
                return guards[^1];
            }

            var own = new OwnRegistration(identity.NodeId, incarnation, failed.Fail);
            metadata.Subscribe(own);
            metadata.Subscribe(Guarded(current));
            var addresses = new AddressQuotas(options.Threads, options.Logging.CreateLogger<AddressQuotas>());
            metadata.Subscribe(Guarded(new LongSettingWarnings(options.Logging.CreateLogger<LongSettingWarnings>())));
            metadata.Subscribe(Guarded(addresses));
            var monitor = new NodeMonitor(options, links, identity, history, partitions, metadata);
            undo.Push(monitor.DisposeAsync);
            var replication = new ReplicationParts(options, links, own, partitions, withdrawn, logs, metadata, current, monitor, new Random(random.Next()));
            undo.Push(replication.DisposeAsync);
            undo.Push(metadata.DisposeAsync);
            var publisher = replication.Publisher;
            metadata.Subscribe(Guarded(replication.Throttles));
            var groups = new GroupCoordinator(identity.NodeId, partitions, current, options.Threads, options.Time, new Random(random.Next()), remembered);
            var transactions = new TransactionParts(options, links, identity, own, partitions, groups, metadata, current, new Random(random.Next()));
            transactions.Coordinator.Recorded = monitor.OnTransaction;
            IMetadataPublisher[] hosts = [publisher, replication.Directories, replication.Moves, groups, transactions.Coordinator];
            metadata.Subscribe(new RegistrationGate(own, waits: !node.IsAlone && configuration.IsBroker, [.. hosts.Select(Guarded)]));
            undo.Push(() => new(groups.StopAsync()));
            undo.Push(transactions.DisposeAsync);
            if (options.Witness is { } witness)
            {
                metadata.Subscribe(witness);
            }

            var znodes = configuration.ZooKeeper.Endpoint is { } address ? new ZnodeEndpoint(options, address, identity) : null;
            if (znodes is not null)
            {
                undo.Push(znodes.DisposeAsync);
                metadata.Subscribe(Guarded(znodes));
            }

            metadata.Subscribe(Guarded(monitor));
            metadata.Subscribe(metadata.Applied);

            var handlers = new BrokerHandlers(identity, current, partitions, logs, replication, metadata, groups, transactions, monitor, options, new Random(random.Next()));
            var listeners = new NodeListeners(options, current, tls, sasl, storage.Threads, monitor.Requests);
            SocketServer? controllerServer = null;
            undo.Push(() => controllerServer?.DisposeAsync() ?? ValueTask.CompletedTask);
            if (!node.IsAlone)
            {
                // The voters have to reach each other before any of them can start.
                controllerServer = listeners.BindController(handlers.Controller);
                controllerServer?.Start();
            }

            // A node may wait for the quorum of others for as long as nobody stops it.
            await metadata.StartAsync().WaitAsync(cancellation).ConfigureAwait(false);
            _ = PassOnFailureAsync(metadata.Completion, failed);

            SocketServer? clientServer = configuration.IsBroker ? listeners.BindBroker(handlers.Broker, handlers.Quotas, addresses) : null;
            undo.Push(() => clientServer?.DisposeAsync() ?? ValueTask.CompletedTask);
            bool listensAlready = controllerServer is not null;
            controllerServer ??= listeners.BindController(handlers.Controller);

            var broker = clientServer is null ? null : Registration.Of(configuration, identity, logs, clientServer.Endpoints, incarnation);
            await Task.WhenAny(metadata.JoinAsync(broker, () => clientServer?.Start(), cancellation), failed.Task).Unwrap().ConfigureAwait(false);
            monitor.Begin(logs, groups, transactions.Coordinator, sasl.Meter, clientServer, controllerServer);
            znodes?.Start();
            if (!listensAlready)
            {
                controllerServer?.Start();
            }

            if (metadata is QuorumMetadata { IsAlone: false } quorum && clientServer is not null)
            {
                replication.WatchIsolation(options, quorum, clientServer);
            }

            var offline = new OfflineReplicas(options, partitions, withdrawn, logs, metadata, failed.Fail);
            var storageLoop = new StorageLoop(
                logs,
                async () =>
                {
                    if (metadata is QuorumMetadata { IsAlone: false })
                    {
                        storage.Try("Reserving space for the metadata log", disk.Replenish);
                    }

                    replication.Handover.Check(metadata.Image.Topics, publisher.Waiting);
                    replication.Directories.ReportAll();
                    await offline.CheckAsync(publisher.Waiting).ConfigureAwait(false);
                    await (guards.Exists(static guard => guard.IsBehind) ? metadata.PublishAgainAsync([]) : Task.CompletedTask).ConfigureAwait(false);
                },
                configuration.ReplicaHighWatermarkCheckpointIntervalMs,
                options.Threads,
                options.Time,
                logger);
            storageLoop.Start();
            var cleaner = new CleanerLoop(logs, current, options.Threads, options.Time, logger);
            if (configuration.LogCleanerEnable)
            {
                cleaner.Start();
            }

            return new(identity, handlers, logs, metadata, replication, znodes, groups, transactions, sasl, clientServer, controllerServer, storageLoop, cleaner, failed, logger)
            {
                Monitor = monitor,
                Partitions = partitions,
                Local = new(handlers.Broker, storage.Threads),
            };
        }
        catch (Exception failure)
        {
            while (undo.TryPop(out var end))
            {
                await end().ConfigureAwait(false);
            }

            if (failure is ControllerUnavailableException or IOException or RaftStorageException or System.Net.Sockets.SocketException or NotSupportedException or InvalidDataException)
            {
                throw new BrokerStartException(failure.Message, failure);
            }

            throw;
        }
    }

    public async Task StopAsync(TimeSpan patience)
    {
        await Monitor.DisposeAsync().ConfigureAwait(false);
        if (!_metadata.IsAlone)
        {
            // Followers need this broker until others lead its partitions, and clients learn from its answers that it does not lead any more.
            await LeaveAsync().ConfigureAwait(false);
        }

        // First answers whoever waits for a coordinator, members for a rebalance for example, because otherwise the listeners would wait for them.
        await _transactions.DisposeAsync().ConfigureAwait(false);
        await _groups.StopAsync().ConfigureAwait(false);
        await StopAsync(_clientServer, patience).ConfigureAwait(false);
        await _cleaner.DisposeAsync().ConfigureAwait(false);
        await _storageLoop.DisposeAsync().ConfigureAwait(false);
        if (_metadata.IsAlone)
        {
            await LeaveAsync().ConfigureAwait(false);
        }

        await (_znodes?.DisposeAsync() ?? ValueTask.CompletedTask).ConfigureAwait(false);
        await _metadata.ResignAsync().ConfigureAwait(false);
        // Until here the other voters needed this one, to agree on who leads the partitions of this broker next.
        await StopAsync(_controllerServer, patience).ConfigureAwait(false);
        await _metadata.DisposeAsync().ConfigureAwait(false);
        await _replication.DisposeAsync().ConfigureAwait(false);
        await _sasl.DisposeAsync().ConfigureAwait(false);
        _logs.Shutdown(_metadata.BrokerEpoch);
    }

    public async Task KillAsync()
    {
        await StopAsync(_clientServer, TimeSpan.Zero).ConfigureAwait(false);
        await StopAsync(_controllerServer, TimeSpan.Zero).ConfigureAwait(false);
        await Monitor.DisposeAsync().ConfigureAwait(false);
        await _transactions.DisposeAsync().ConfigureAwait(false);
        await _groups.StopAsync().ConfigureAwait(false);
        await _cleaner.DisposeAsync().ConfigureAwait(false);
        await _storageLoop.DisposeAsync().ConfigureAwait(false);
        await (_znodes?.DisposeAsync() ?? ValueTask.CompletedTask).ConfigureAwait(false);
        _metadata.Abandon();
        await _metadata.DisposeAsync().ConfigureAwait(false);
        await _replication.DisposeAsync().ConfigureAwait(false);
        await _sasl.DisposeAsync().ConfigureAwait(false);
        _logs.Dispose();
    }

    /// <summary>Hands over what this broker leads.</summary>
    private async Task LeaveAsync()
    {
        try
        {
            await _metadata.LeaveAsync().ConfigureAwait(false);
        }
        catch (ControllerUnavailableException failure)
        {
            BrokerLog.ShutdownIncomplete(_logger, failure.Message);
        }
    }

    /// <param name="server">The server, if there is one.</param>
    /// <param name="patience">How long it may answer requests that it has accepted; zero cuts them off.</param>
    private static async ValueTask StopAsync(SocketServer? server, TimeSpan patience)
    {
        if (server is not null)
        {
            if (patience > TimeSpan.Zero)
            {
                await server.StopAsync(patience).ConfigureAwait(false);
            }

            await server.DisposeAsync().ConfigureAwait(false);
        }
    }

    private static LogManager OpenLogs(BrokerConfiguration configuration, StorageContext storage, Completion failed, Action onLostDirectory)
    {
        // The metadata, which is loaded later, says which topics are compacted. Until then any topic may be, so that a gap between offsets does not count as
        // damage.
        var config = configuration.TopicDefaults.Log with { CleanupPolicy = configuration.TopicDefaults.Log.CleanupPolicy | CleanupPolicy.Compact };
        LogManager? logs = null;
        logs = LogManager.Open(new()
        {
            LogDirectories = configuration.LogDirs,
            Context = storage,
            ConfigOf = _ => config,
            RecoveryThreadsPerDirectory = configuration.NumRecoveryThreadsPerDataDir,
            InitialTaskDelayMs = configuration.LogInitialTaskDelayMs,
            RetentionCheckIntervalMs = configuration.LogRetentionCheckIntervalMs,
            RecoveryCheckpointIntervalMs = configuration.LogFlushOffsetCheckpointIntervalMs,
            StartOffsetCheckpointIntervalMs = configuration.LogFlushStartOffsetCheckpointIntervalMs,
            ProducerExpirationCheckIntervalMs = configuration.ProducerIdExpirationCheckIntervalMs,
            OnDirectoryFailure = directory =>
            {
                if (configuration.ZooKeeper is not { IsMode: true, IsMigrating: false } && directory.DirectoryPath == LogDirectory.FullPath(configuration.MetadataLogDir))
                {
                    failed.Fail(new IOException($"{directory.DirectoryPath}, which holds the metadata log, has failed."));
                }
                else if (logs?.Directories.Any(static other => other.IsOnline) == false)
                {
                    failed.Fail(new IOException($"{directory.DirectoryPath}, the last log directory that was online, has failed."));
                }
                else
                {
                    onLostDirectory();
                }
            },
        });
        return logs;
    }

    private static async Task PassOnFailureAsync(Task loop, Completion failed)
    {
        try
        {
            await loop.ConfigureAwait(false);
        }
        catch (Exception failure)
        {
            failed.Fail(failure);
        }
    }

    /// <summary>
    /// Closes the logs after a failed start, for example because a port was taken. This counts as a clean shutdown, so that the next start does not have to recover them
    /// again, and the controller does not take the records for lost.
    /// </summary>
    private static ValueTask Ended(LogManager logs)
    {
        foreach (var log in logs.Logs)
        {
            logs.RestoreHighWatermark(log);
        }

        logs.Shutdown(logs.PreviousBrokerEpoch);
        return ValueTask.CompletedTask;
    }
}
