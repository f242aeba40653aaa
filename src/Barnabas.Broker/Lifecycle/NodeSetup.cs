using Barnabas.Broker.Authorization;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.History;
using Barnabas.Broker.Hosting;
using Barnabas.Broker.LogDirs;
using Barnabas.Broker.Parts;
using Barnabas.Broker.Peers;
using Barnabas.Broker.Replication;
using Barnabas.Broker.Tls;
using Barnabas.Broker.ZooKeeperMode.Membership;
using Barnabas.Memory;
using Barnabas.Raft.Log;
using Barnabas.Raft.Quorum;
using Barnabas.Storage.Context;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Disk.Watching;
using Barnabas.Storage.Management;
using Barnabas.Storage.Records;
using Barnabas.Storage.Tiering.Catalog;
using Barnabas.Storage.Tiering.Stores;
using Barnabas.Storage.WriteBehind;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Lifecycle;

/// <summary>What a node needs before its parts can be created. Its settings are checked first, so that a mistake stops it before anything is written.</summary>
internal sealed record NodeSetup(NodeContext Node, NodeTls Tls, NodeLinks Links, ReserveDisk Disk, StorageContext Storage, PreparedNode Prepared)
{
    /// <summary>The broker warns if it may open fewer files than this, which is enough for a few thousand clients and partitions in use.</summary>
    private const int FewOpenFiles = 10_000;

    public static async Task<NodeSetup> RunAsync(BrokerOptions options, CancellationToken cancellation)
    {
        var logger = options.Logging.CreateLogger(BrokerLog.Name);
        CheckSettings(options);
        PreparedNode? prepared = null;
        if (options.Configuration.ZooKeeper.IsMode)
        {
            prepared = await new Enrollment(options).RunAsync(cancellation).ConfigureAwait(false);
            options = options with { Configuration = options.Configuration.WithNodeId(prepared.Identity.NodeId) };
        }

        var configuration = options.Configuration;
        var current = new CurrentConfiguration(configuration) { PausesCleanup = options.PausesCleanup, PauseRevision = options.PauseRevision };
        current.Changed += ConfigurationLog.WarnOfDynamicKeysWithoutEffect(logger);
        current.Changed += changed => ConfigurationLog.WarnOfPausedCleanup(logger, changed);
        var tls = new NodeTls(current, options.Logging.CreateLogger<NodeTls>(), new(options.SystemProperties));
        var links = new NodeLinks(options, tls, () => prepared?.Identity.ClusterId);
        var random = new Random(options.Seed);
        var history = new NodeHistory(configuration.NodeId, options.Time);
        var directories = configuration.LogDirs.Append(configuration.MetadataLogDir).Select(LogDirectory.FullPath);
        var watch = new DiskWatch(options.Disk, directories, options.Threads, options.Time);
        var diskThreads = new ThreadsWithSpares(options.Threads, watch);
        string metadataLog = MetadataLog.PathIn(LogDirectory.FullPath(configuration.MetadataLogDir));
        var disk = new ReserveDisk(
            new WatchedDisk(options.Disk, watch), metadataLog, MembershipFile.FileName, ReplacementMark.FileName, UnverifiedLogs.FileName);
        var memory = MemoryBudget.OfHeap(options.HeapBytes, options.Threads, options.Time);
        var storage = new StorageContext(options.Time, new Random(random.Next()))
        {
            Batches = new BatchOpener(memory),
            Producers = new ProducerCounts(memory),
            ResumePointBytes = options.ResumePointBytes,
            Journal = options.Journal,
            Disk = disk,
            Watch = watch,
            Logger = options.Logging.CreateLogger<LogManager>(),
            OnEvent = history.Add,
            RemoteCatalog = HasRemoteStore(configuration, logger) ? new RemoteCatalog() : null,
            ProducerIdExpirationMs = () => current.Value.ProducerIdExpirationMs,
            CachedBytes = configuration.LogCacheBytes >= 0 ? configuration.LogCacheBytes : WriteBehindQueue.Unlimited,
            FollowerCachedBytes = RackAwareSelection.IsNamed(configuration.ReplicaSelectorClass) ? -1 : configuration.LogFollowerCacheBytes,
            Threads = new(diskThreads, "disk", () => current.Value.NumIoThreads),
            Background = diskThreads.Pool("disk background", () => current.Value.BackgroundThreads),
            NewSyncThreads = context => SyncThreads.Dedicated(
                options.Threads, new SyncWidth(options.Time, context.MaxSyncsAtOnce), () => current.Value.BackgroundThreads),
        };
        prepared ??= await new LogDirectoryPreparation(options, storage, new Random(random.Next()), logger).PrepareAsync(cancellation).ConfigureAwait(false);
        if (options.Disk is FileDisk)
        {
            ExistingData.MakePrivate(configuration, logger);
        }

        var node = new NodeContext(options, current, prepared.Identity, history, random) { DiskThreads = diskThreads, Memory = memory };
        return new(node, tls, links, disk, storage, prepared);
    }

    /// <summary>A store that cannot be used does not stop the start: only the replicas of tiered topics stay offline.</summary>
    private static bool HasRemoteStore(BrokerConfiguration configuration, ILogger logger)
    {
        (StoreAddress? address, string? unsupported) = RemoteStoreSettings.Read(configuration);
        if (address is not null && configuration.ZooKeeper.IsMode)
        {
            unsupported = "it needs KRaft mode";
        }

        if (unsupported is not null && configuration.IsBroker)
        {
            BrokerLog.NoTieredStorage(logger, unsupported);
        }

        return address is not null && unsupported is null && configuration.IsBroker;
    }

    /// <summary>The checks and warnings that need only the settings. <see cref="StartCheck"/> runs them too.</summary>
    public static void CheckSettings(BrokerOptions options)
    {
        var configuration = options.Configuration;
        var logger = options.Logging.CreateLogger(BrokerLog.Name);
        SafeDefaults.RequireDirectory(configuration, DefaultDirectories.OfThisUser);
        if (configuration.ExpectsOtherNodes && !configuration.ZooKeeper.IsMode && configuration.ControllerListenerNames.Count == 0)
        {
            throw new BrokerStartException("This node is part of a cluster, so controller.listener.names must name the listener by which the controllers are reached.");
        }

        if (OpenControllerPorts.WhyRefused(configuration) is { } refusal)
        {
            throw new BrokerStartException(refusal);
        }

        _ = AuthorizerSettings.Of(configuration);
        ConfigurationLog.WarnOfKeysWithoutEffect(logger, configuration);
        ConfigurationLog.WarnOfPausedCleanup(logger, configuration);
        if (OpenFileLimit.OfProcess < FewOpenFiles)
        {
            BrokerLog.FewOpenFiles(logger, OpenFileLimit.OfProcess, OpenFileLimit.Share);
        }
    }
}
