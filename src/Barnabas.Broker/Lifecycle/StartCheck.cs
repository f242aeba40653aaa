using Barnabas.Broker.Authentication;
using Barnabas.Broker.Background;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Hosting;
using Barnabas.Broker.LogDirs;
using Barnabas.Broker.Peers;
using Barnabas.Broker.Tls;
using Barnabas.Broker.ZooKeeperMode.Membership;
using Barnabas.Broker.ZooKeeperMode.Store;
using Barnabas.Metadata;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Records;
using Barnabas.Network.Serving;
using Barnabas.Protocol.MetadataRecords;
using Barnabas.Protocol.Records;
using Barnabas.Raft;
using Barnabas.Raft.Quorum;
using Barnabas.Storage.Directories;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Lifecycle;

/// <summary>
/// Takes the steps of a start that can refuse a node, as far as they need no network and change no data, so the node may be
/// running. It has no rule of its own: it creates what the start creates, in the same order. An architecture test fails if the
/// start gains a refusal that this class does not reach. Used once.
/// </summary>
internal sealed partial class StartCheck(BrokerOptions options)
{
    private readonly BrokerConfiguration _file = options.Configuration;
    private readonly ILogger _logger = options.Logging.CreateLogger(BrokerLog.Name);

    /// <summary>False if the node's directories are elsewhere, or are yet to be prepared by its host.</summary>
    public bool ReadsDirectories { get; init; } = true;

    /// <exception cref="BrokerStartException">The node would not start.</exception>
    /// <exception cref="ConfigurationException">The node would not start.</exception>
    public async Task RunAsync()
    {
        NodeSetup.CheckSettings(options);
        if (ReadsDirectories && _file.ZooKeeper.IsMode)
        {
            new Enrollment(options).Check();
        }

        if (_file.ZooKeeper.IsMode || _file.ZooKeeper.IsMigrating)
        {
            await new ZooKeeperSession(options, ZooKeeperSession.AddressOf(_file)).DisposeAsync().ConfigureAwait(false);
        }

        var current = new CurrentConfiguration(_file);
        NodeTls tls = TlsOf(current);
        _ = new NodeLinks(options, tls, static () => null);
        if (ReadsDirectories && !_file.ZooKeeper.IsMode)
        {
            LogDirectoryPreparation.Check(options, _logger);
        }

        // Tasks that have ended keep the mechanisms from asking an identity provider for its keys.
        var tasks = new NodeTasks(options.Threads, options.Time, _logger);
        await tasks.DisposeAsync().ConfigureAwait(false);
        new BrokerSasl(options, current, tasks).Dispose();

        // The controllers' listeners are in use before the node has read its metadata, and the others only afterwards.
        string[] open = [.. _file.Listeners.Select(static listener => listener.Name)];
        var dialled = _file.ControllerListenerNames.Take(_file.ZooKeeper.HasMetadataLog ? 1 : 0);
        LoadStores(tls, dialled.Union(open.Intersect(_file.ControllerListenerNames)));
        var stored = new CurrentConfiguration(WithStoredSettings());
        if (_file.IsBroker)
        {
            LoadStores(TlsOf(stored), open.Except(_file.ControllerListenerNames));
        }

        stored.RequireProtection();
    }

    private NodeTls TlsOf(CurrentConfiguration configuration) =>
        new(configuration, options.Logging.CreateLogger<NodeTls>(), new(options.SystemProperties));

    private void LoadStores(NodeTls tls, IEnumerable<string> listeners)
    {
        foreach (string name in listeners.Where(name => _file.OfListener(name).Protocol.HasTls))
        {
            tls.Of(name);
        }
    }

    /// <summary>The file with the dynamic settings in the node's copy of the metadata.</summary>
    private BrokerConfiguration WithStoredSettings()
    {
        if (!ReadsDirectories || _file.ZooKeeper.IsMode)
        {
            return _file;
        }

        try
        {
            Dictionary<string, string> clusterWide = [], perBroker = [];
            foreach (ReadOnlyMemory<byte> bytes in StoredRecords.Read(options.Disk, LogDirectory.FullPath(_file.MetadataLogDir)))
            {
                if (MetadataRecordCodec.Decode(bytes) is (ConfigRecord { ResourceType: (sbyte)ConfigResourceType.Broker } record, _))
                {
                    Apply(record, ConfigResource.ClusterDefault, clusterWide);
                    Apply(record, ConfigResource.Broker(_file.NodeId), perBroker);
                }
            }

            return _file.WithDynamic(clusterWide, perBroker);
        }
        catch (Exception failure) when (failure is IOException or RaftStorageException or InvalidRecordsException or MetadataRecordException)
        {
            // A start may repair the log from an older snapshot, or from the other nodes.
            LogNoMetadata(_logger, failure.Message);
            return _file;
        }
    }

    private static void Apply(ConfigRecord record, ConfigResource resource, Dictionary<string, string> values)
    {
        if (record.ResourceName != resource.Name)
        {
            return;
        }

        if (record.Value is null)
        {
            values.Remove(record.Name);
        }
        else
        {
            values[record.Name] = record.Value;
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "The dynamic settings are not checked, because the metadata log cannot be read: {Reason}")]
    private static partial void LogNoMetadata(ILogger logger, string reason);
}
