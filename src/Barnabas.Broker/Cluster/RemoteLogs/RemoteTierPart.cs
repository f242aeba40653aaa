using Barnabas.Broker.Configuration;
using Barnabas.Broker.Configuration.Definitions;
using Barnabas.Broker.Parts;
using Barnabas.Metadata.Images;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Tiering.Cache;
using Barnabas.Storage.Tiering.Catalog;
using Barnabas.Storage.Tiering.Claims;
using Barnabas.Storage.Tiering.Layout;
using Barnabas.Storage.Tiering.Reading;
using Barnabas.Storage.Tiering.Stores;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.RemoteLogs;

/// <summary>Opens the remote store and its cache, for the parts that read and write them. It contacts nothing by itself.</summary>
internal sealed class RemoteTierPart : BackgroundPart
{
    private readonly IObjectStore? _opened;

    public RemoteTierPart(NodeContext node, RemoteCatalog catalog, Func<MetadataImage> image)
        : base(node.NewTasks(node.Logging.CreateLogger<RemoteTier>()))
    {
        ILogger logger = node.Logging.CreateLogger<RemoteTier>();
        BrokerConfiguration configuration = node.Configuration;
        StoreAddress address = RemoteStoreSettings.Read(configuration).Address!;
        var problems = new TieringProblems(node.History, node.Time, logger);
        var metadata = new RemoteMetadata(RemoteMetadataSettings.Of(configuration).Partitions, node.Id, catalog, image, problems, Tasks);
        IObjectStore store;
        if (node.Options.ObjectStore is { } injected)
        {
            store = new TimedStore(injected, node.Threads, node.Time);
        }
        else
        {
            var context = new StoreContext(node.Threads, node.Time) { ExpectsObjects = () => catalog.HasSegments };
            store = _opened = ObjectStoreFactory.Open(address, context);
        }

        Interval = TimeSpan.FromMilliseconds(Math.Min(configuration.Get(TieredStorageConfigs.RemoteLogManagerTaskIntervalMs), int.MaxValue));
        var identity = new StoreIdentity(new RemoteSegments(store, address.KeyPrefix), metadata, node.NewRandom(), Tasks.Stopping);
        var claim = new RemoteClaim(store, node.Identity.ClusterId, metadata, Interval, Tasks) { RequireIdentity = identity.RequireAsync };
        store = new GuardedStore(store, claim.RequireLeaseAsync);
        var segments = new RemoteSegments(store, address.KeyPrefix);
        var cache = new RemoteCacheOptions
        {
            LogDirectories = [.. configuration.LogDirs.Select(LogDirectory.FullPath)],
            MaxBytes = configuration.Get(TieredStorageConfigs.RemoteStorageCacheBytes),
            MaxDownloads = configuration.Get(TieredStorageConfigs.RemoteLogReaderThreads),
            Disk = node.Options.Disk,
        };
        Tier = new RemoteTier
        {
            Store = store,
            Segments = segments,
            Reader = new RemoteReader(segments, cache, node.Memory, node.Threads, node.Time, logger),
            Catalog = catalog,
            Metadata = metadata,
            Claim = claim,
            Problems = problems,
        };
    }

    public RemoteTier Tier { get; }

    /// <summary><c>remote.log.manager.task.interval.ms</c></summary>
    public TimeSpan Interval { get; }

    public override async ValueTask DisposeAsync()
    {
        await Tier.Reader.DisposeAsync().ConfigureAwait(false);
        _opened?.Dispose();
    }
}
