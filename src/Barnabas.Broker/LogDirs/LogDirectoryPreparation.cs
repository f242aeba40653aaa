using Barnabas.Broker.Configuration;
using Barnabas.Broker.Hosting;
using Barnabas.Broker.Lifecycle;
using Barnabas.Metadata.Control;
using Barnabas.Metadata.Control.Features;
using Barnabas.Metadata.Features;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Records;
using Barnabas.Protocol.Wire;
using Barnabas.Raft;
using Barnabas.Raft.Formatting;
using Barnabas.Raft.Quorum;
using Barnabas.Storage;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Disk;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.LogDirs;

/// <summary>
/// Prepares the log directories before they are opened. Empty ones are formatted, so a single node needs no separate <c>storage format</c>, and all must belong
/// to this node and to one cluster. An unreadable directory is skipped, unless it holds the metadata.
/// </summary>
internal sealed partial class LogDirectoryPreparation(BrokerConfiguration configuration, StorageContext storage, Random random, ILogger logger)
{
    public PreparedNode Prepare(string? requiredClusterId, string? defaultClusterId)
    {
        string metadataDirectory = LogDirectory.FullPath(configuration.MetadataLogDir);
        var formatter = new StorageFormatter(storage, random);
        try
        {
            // The metadata directory comes first, so that interrupted formatting can be resumed.
            string[] directories = [metadataDirectory, .. configuration.LogDirs.Select(LogDirectory.FullPath).Distinct().Where(directory => directory != metadataDirectory && IsReadable(storage.Disk, directory, logger))];
            FormatEmpty(directories, formatter, requiredClusterId ?? defaultClusterId);
            if (BootstrapServers.FirstMalformed(configuration) is { } malformed)
            {
                LogMalformed(malformed);
            }

            var metas = directories.ToDictionary(directory => directory, ReadMeta);
            RequireOneCluster(metas, metadataDirectory);
            if (requiredClusterId is not null && metas[metadataDirectory].ClusterId != requiredClusterId)
            {
                throw new BrokerStartException($"{metadataDirectory} belongs to cluster {metas[metadataDirectory].ClusterId}, but the broker must belong to cluster {requiredClusterId}.");
            }

            var bootstrap = formatter.ReadBootstrap(metadataDirectory).Select(MetadataRecordCodec.Decode).ToArray();
            return new(new(configuration.NodeId, metas[metadataDirectory].ClusterId), metas[metadataDirectory].DirectoryId ?? Guid.Empty, FirstRecords(bootstrap), VotersOf(metadataDirectory));
        }
        catch (Exception failure) when (failure is IOException or InvalidDataException or RaftStorageException or UnauthorizedAccessException)
        {
            throw new BrokerStartException($"The log directories cannot be used: {failure.Message}", failure);
        }
    }

    /// <summary>A migration begins at the version of the brokers, even if the controllers were formatted for a release that has no ZooKeeper mode.</summary>
    private IReadOnlyList<VersionedRecord> FirstRecords(VersionedRecord[] formatted)
    {
        if (!configuration.ZooKeeper.IsMigrating)
        {
            return formatted.Length > 0 ? formatted : BootstrapRecords.Create(MetadataVersion.Default);
        }

        MetadataVersion version = MetadataImage.Empty.After(formatted).Features.MetadataVersion;
        return MigrationControl.Bootstrap(version is { SupportsZkMigrationRecords: true, SupportsMetadataTransactions: true } ? version : configuration.ZooKeeper.ProtocolVersion!);
    }

    /// <summary>
    /// A controller without configured voters is the only voter if it was at its last start. At its first start it must also be a broker and have no bootstrap
    /// servers. Otherwise it was formatted to join a quorum, and leading one of its own would split the cluster.
    /// </summary>
    private int[] VotersOf(string metadataDirectory)
    {
        if (configuration.QuorumVoters.Count > 0 || !configuration.IsController)
        {
            return [.. configuration.QuorumVoters.Select(static voter => voter.Id)];
        }

        bool wasOnlyVoter = QuorumDirectory.LastVoters(storage.Disk, metadataDirectory) is { } last
            ? last is [var only] && only == configuration.NodeId
            : configuration is { IsBroker: true, QuorumBootstrapServers.Count: 0 };
        if (wasOnlyVoter && BootstrapServers.NameAnotherNode(configuration))
        {
            LogOwnCluster();
        }

        return wasOnlyVoter ? [configuration.NodeId] : [];
    }

    private void FormatEmpty(string[] directories, StorageFormatter formatter, string? givenClusterId)
    {
        string[] unformatted = [.. directories.Where(directory => !IsFormatted(directory))];
        if (unformatted.Length == 0)
        {
            return;
        }

        if (unformatted.FirstOrDefault(HasData) is { } used)
        {
            throw new BrokerStartException($"{used} holds data but no {MetaProperties.FileName}: it is not a log directory of this cluster. Set log.dirs to an empty directory.");
        }

        if (unformatted.Contains(directories[0]) && directories.Except(unformatted).FirstOrDefault() is { } other)
        {
            // Starting a new metadata log would lose every topic.
            throw new BrokerStartException(
                $"{directories[0]} should hold the cluster's metadata but is empty, while {other} belongs to cluster {ReadMeta(other).ClusterId}. Is its disk mounted, and was metadata.log.dir or the order of log.dirs changed?");
        }

        string? clusterId = directories.Except(unformatted).Select(directory => ReadMeta(directory).ClusterId).FirstOrDefault();
        if (clusterId is null && BootstrapServers.FirstMalformed(configuration) is { } malformed)
        {
            throw new BrokerStartException($"controller.quorum.bootstrap.servers has the entry '{malformed}'. Write each server as host:port, and separate them with commas.");
        }

        bool founds = clusterId is null && configuration is { IsBroker: true, IsController: true }
            && configuration.QuorumVoters.All(voter => voter.Id == configuration.NodeId) && BootstrapServers.AreThisNode(configuration);
        if (clusterId is null && !founds && configuration.ControllerListenerNames.Count == 0)
        {
            throw new BrokerStartException("controller.quorum.bootstrap.servers is set, but this node has no controller listener. Add one, or remove the key for a single node.");
        }

        if ((clusterId ?? givenClusterId) is null && !founds)
        {
            throw new BrokerStartException(
                $"{unformatted[0]} is not formatted, and the configuration names other nodes. Format each node of a cluster with the cluster's id before its first start.");
        }

        formatter.Format(new()
        {
            LogDirectories = directories,
            MetadataDirectory = LogDirectory.FullPath(configuration.MetadataLogDir),
            ClusterId = clusterId ?? givenClusterId ?? formatter.NewClusterId(),
            NodeId = configuration.NodeId,
            BootstrapRecords = [.. BootstrapRecords.Create(MetadataVersion.Default).Select(record => (ReadOnlyMemory<byte>)MetadataRecordCodec.Encode(record))],
        });
        if (founds && configuration is { QuorumVoters.Count: 0, QuorumBootstrapServers.Count: > 0 })
        {
            QuorumDirectory.MarkAsOnlyVoter(storage.Disk, directories[0], configuration.NodeId);
        }

        foreach (string directory in unformatted)
        {
            LogFormatted(directory);
        }
    }

    private static void RequireOneCluster(Dictionary<string, MetaProperties> metas, string metadataDirectory)
    {
        string clusterId = metas[metadataDirectory].ClusterId;
        foreach (var (directory, meta) in metas)
        {
            if (meta.ClusterId != clusterId)
            {
                throw new BrokerStartException($"{directory} belongs to cluster {meta.ClusterId}, but {metadataDirectory} to cluster {clusterId}.");
            }
        }
    }

    /// <summary>A failed disk takes its log directory offline, but not the broker.</summary>
    public static bool IsReadable(IDisk disk, string directory, ILogger logger)
    {
        try
        {
            disk.EnsureDirectory(directory);
            _ = disk.Files(directory);
            _ = MetaProperties.Read(disk, directory);
            return true;
        }
        catch (IOException failure)
        {
            LogUnreadable(logger, failure, directory);
            return false;
        }
    }

    private bool IsFormatted(string directory) => storage.Disk.DirectoryExists(directory) && storage.Disk.FileExists(Path.Combine(directory, MetaProperties.FileName));

    /// <summary>
    /// Ignores lost+found, which a new file system contains, and the files of interrupted formatting, whole or partial. Any other visible entry is user data.
    /// </summary>
    private bool HasData(string directory) =>
        storage.Disk.DirectoryExists(directory)
        // The directories of partitions all have a dash in their names. Others, such as lost+found or a scratch cluster, are not the broker's.
        && storage.Disk.Directories(directory).Where(static name => name.Contains('-')).Concat(storage.Disk.Files(directory)).Any(static name => !name.StartsWith('.')
            && !name.StartsWith(StorageFormatter.BootstrapFileName, StringComparison.Ordinal) && !name.StartsWith(MetaProperties.FileName, StringComparison.Ordinal));

    private MetaProperties ReadMeta(string directory)
    {
        var meta = MetaProperties.Read(storage.Disk, directory) ?? throw new BrokerStartException($"{directory} has no {MetaProperties.FileName}.");
        if (meta.NodeId != configuration.NodeId)
        {
            throw new BrokerStartException($"{directory} belongs to node {meta.NodeId}, but node.id is {configuration.NodeId}.");
        }

        if (meta.IsOfZooKeeperMode && configuration.IsController)
        {
            throw new BrokerStartException(
                $"{directory} belongs to a cluster on ZooKeeper. Set zookeeper.connect and remove process.roles, or migrate as docs/zookeeper.md says and set process.roles=broker.");
        }

        if (meta.DirectoryId is null)
        {
            // The directory was formatted before directories had ids. From metadata version 3.7 on, a broker cannot register without them.
            meta = meta with { DirectoryId = KafkaUuid.Create(random) };
            meta.Write(storage.Disk, directory);
        }

        return meta;
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "Formatted {Directory}")]
    private partial void LogFormatted(string directory);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "This node is the only voter of its own cluster, although controller.quorum.bootstrap.servers names other nodes. If those were started the same way, each is a "
            + "separate cluster. docs/operations.md explains how a single node grows")]
    private partial void LogOwnCluster();

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "controller.quorum.bootstrap.servers has the entry '{Entry}', which is ignored. Write each server as host:port, and separate them with commas")]
    private partial void LogMalformed(string entry);

    [LoggerMessage(Level = LogLevel.Error, Message = "Log directory {Directory} cannot be read: the broker starts without it")]
    private static partial void LogUnreadable(ILogger logger, Exception failure, string directory);
}
