using Barnabas.Broker.Configuration;
using Barnabas.Broker.Hosting;
using Barnabas.Broker.Lifecycle;
using Barnabas.Broker.LogDirs;
using Barnabas.Protocol.Wire;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Disk;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.ZooKeeperMode.Membership;

/// <summary>The <c>meta.properties</c> of a broker in ZooKeeper mode, which needs no formatting. An unreadable directory is skipped. Used once.</summary>
internal sealed class ZooKeeperDirectories
{
    private readonly BrokerConfiguration _configuration;
    private readonly IDisk _disk;
    private readonly Dictionary<string, MetaProperties?> _metas;

    /// <exception cref="BrokerStartException">The directories do not all belong to this broker and to one cluster on ZooKeeper.</exception>
    public ZooKeeperDirectories(BrokerConfiguration configuration, IDisk disk, ILogger logger, bool isTrial)
    {
        (_configuration, _disk) = (configuration, disk);
        _metas = configuration.LogDirs.Select(LogDirectory.FullPath).Union(configuration.ZooKeeper.IsMigrating ? [MetadataDirectory] : [])
            .Where(directory => LogDirectoryPreparation.IsReadable(disk, directory, logger, isTrial))
            .ToDictionary(static directory => directory, directory => MetaProperties.Read(disk, directory));
        BrokerId = configuration.NodeId >= 0 ? configuration.NodeId : null;
        foreach (var (directory, meta) in _metas.Where(static entry => entry.Value is not null))
        {
            BrokerId ??= meta!.NodeId;
            ClusterId ??= meta!.ClusterId;
            string? error = meta!.NodeId != BrokerId ? $"belongs to broker {meta.NodeId}, but this is broker {BrokerId}. Correct broker.id or log.dirs"
                : meta.ClusterId != ClusterId ? $"belongs to cluster {meta.ClusterId}, but another of log.dirs to cluster {ClusterId}"
                : !meta.IsOfZooKeeperMode && !configuration.ZooKeeper.IsMigrating ? "was formatted for KRaft. Remove zookeeper.connect, or use other log.dirs"
                : null;
            if (error is not null)
            {
                throw new BrokerStartException($"{directory} {error}.");
            }
        }
    }

    /// <summary>Null at the first start.</summary>
    public string? ClusterId { get; }

    /// <summary>Null if neither the configuration nor a directory has one.</summary>
    public int? BrokerId { get; }

    private string MetadataDirectory => LogDirectory.FullPath(_configuration.MetadataLogDir);

    /// <summary>Writes what is missing, and returns the id of the directory that holds the metadata log during a migration.</summary>
    public Guid Mark(BrokerIdentity identity, Random random)
    {
        foreach (var (directory, old) in _metas.ToArray())
        {
            var meta = new MetaProperties(identity.ClusterId, identity.NodeId, old?.DirectoryId ?? KafkaUuid.Create(random)) { IsOfZooKeeperMode = true };
            if (meta != old)
            {
                meta.Write(_disk, directory);
                _metas[directory] = meta;
            }
        }

        return _metas.GetValueOrDefault(MetadataDirectory)?.DirectoryId ?? Guid.Empty;
    }
}
