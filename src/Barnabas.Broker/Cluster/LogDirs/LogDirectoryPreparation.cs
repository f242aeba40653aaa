using Barnabas.Broker.Configuration;
using Barnabas.Broker.Hosting;
using Barnabas.Broker.Lifecycle;
using Barnabas.Metadata.Control;
using Barnabas.Metadata.Control.Features;
using Barnabas.Metadata.Features;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Records;
using Barnabas.Protocol.MetadataRecords;
using Barnabas.Protocol.Wire;
using Barnabas.Raft;
using Barnabas.Raft.Consensus;
using Barnabas.Raft.Formatting;
using Barnabas.Raft.Quorum;
using Barnabas.Storage.Context;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Disk;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.LogDirs;

/// <summary>
/// Prepares the log directories before they are opened: reads them, and carries out what <see cref="StartRules"/> decides. Empty ones are formatted, so a
/// single node needs no separate <c>storage format</c>. An unreadable directory is skipped, unless it holds the metadata. Used once.
/// </summary>
internal sealed partial class LogDirectoryPreparation(BrokerOptions options, StorageContext storage, Random random, ILogger logger)
{
    private static readonly TimeSpan LookupBackoff = TimeSpan.FromSeconds(1);

    private readonly BrokerConfiguration _configuration = options.Configuration;
    private readonly string _metadataDirectory = LogDirectory.FullPath(options.Configuration.MetadataLogDir);
    private readonly StorageFormatter _formatter = new(storage, random);

    private string? GivenClusterId => options.ClusterId ?? options.DefaultClusterId;

    /// <summary>Whether the directories are only read, as by <see cref="Check"/>.</summary>
    private bool IsTrial { get; init; }

    /// <summary>Decides as a start does, and changes nothing. A name that does not resolve yet is a warning, because a start waits for it.</summary>
    /// <exception cref="BrokerStartException">The node must not start with these directories.</exception>
    public static void Check(BrokerOptions options, ILogger logger)
    {
        var random = new Random(options.Seed);
        var storage = new StorageContext(options.Time, random) { Disk = options.Disk };
        var trial = new LogDirectoryPreparation(options, storage, random, logger) { IsTrial = true };
        try
        {
            StartFacts facts = trial.ReadFacts();
            StartDecision decision = StartRules.Decide(facts);
            if (decision is StartDecision.Wait wait)
            {
                trial.LogWaiting(wait.Reason);
                return;
            }

            trial.Warn(facts, trial.Accept(decision, facts));
        }
        catch (Exception failure) when (IsOfDisk(failure))
        {
            throw Unusable(failure);
        }
    }

    /// <exception cref="BrokerStartException">The node must not start with these directories.</exception>
    public async Task<PreparedNode> PrepareAsync(CancellationToken cancellation)
    {
        long began = options.Time.GetTimestamp();
        try
        {
            for (int attempt = 0; ; attempt++)
            {
                StartFacts facts = ReadFacts();
                StartDecision decision = StartRules.Decide(facts);
                if (decision is not StartDecision.Wait wait)
                {
                    return CarryOut(decision, facts);
                }

                if (options.Time.GetElapsedTime(began).TotalMilliseconds >= _configuration.InitialBrokerRegistrationTimeoutMs)
                {
                    throw new BrokerStartException(wait.Reason);
                }

                if (attempt == 0)
                {
                    LogWaiting(wait.Reason);
                }

                await options.Threads.Delay(LookupBackoff, options.Time, cancellation).ConfigureAwait(false);
            }
        }
        catch (Exception failure) when (IsOfDisk(failure))
        {
            throw Unusable(failure);
        }
    }

    private static bool IsOfDisk(Exception failure) =>
        failure is IOException or InvalidDataException or RaftStorageException or UnauthorizedAccessException;

    private static BrokerStartException Unusable(Exception failure)
    {
        string remedy = failure is UnauthorizedAccessException or { InnerException: UnauthorizedAccessException }
            ? " Change its permissions, or choose a directory that this user may write in log.dirs."
            : "";
        return new BrokerStartException($"The log directories cannot be used: {failure.Message}{remedy}", failure);
    }

    private StartFacts ReadFacts()
    {
        MetaProperties? own = ReadMeta(_metadataDirectory);
        List<DirectoryContents> directories = [DirectoryContents.Read(storage.Disk, _metadataDirectory, own?.ClusterId)];
        foreach (string path in _configuration.LogDirs.Select(LogDirectory.FullPath).Except([_metadataDirectory]))
        {
            if (!IsReadable(storage.Disk, path, logger, IsTrial))
            {
                directories.Add(new DirectoryContents(path) { IsUnreadable = true });
                continue;
            }

            MetaProperties? meta = ReadMeta(path);
            var contents = DirectoryContents.Read(storage.Disk, path, meta?.ClusterId);

            // A symbolic link may lead to the metadata directory.
            directories.Add(meta?.DirectoryId is { } same && same == own?.DirectoryId ? contents with { HasMetadataLog = false } : contents);
        }

        QuorumDirectory? log = QuorumDirectory.Read(storage.Disk, _metadataDirectory);

        // No later start depends on the name service, or waits for it.
        bool needsLookup = _configuration.IsController && (own is null || log is { IsMarked: true });
        return new StartFacts(_configuration, directories)
        {
            Log = log,
            WasVoter = own?.DirectoryId is { } id && MembershipFile.Read(storage.Disk, _metadataDirectory, id) is not null,
            Servers = BootstrapServers.Locate(_configuration, needsLookup ? options.LookUpHost : static _ => []),
            HasClusterId = GivenClusterId is not null,
        };
    }

    /// <summary>Returns the voters of a node that may start.</summary>
    private IReadOnlyList<int> Accept(StartDecision decision, StartFacts facts)
    {
        IReadOnlyList<int> voters = decision switch
        {
            StartDecision.Resume resume => resume.Voters,
            StartDecision.Create create => create.Voters,
            StartDecision.Join join => join.Voters,
            _ => throw new BrokerStartException(((StartDecision.Refuse)decision).Reason),
        };
        RequireOneCluster(facts);
        return voters;
    }

    private PreparedNode CarryOut(StartDecision decision, StartFacts facts)
    {
        IReadOnlyList<int> voters = Accept(decision, facts);

        // Recorded first: a formatted directory without the mark would look as if it was meant to join.
        if (decision is StartDecision.Create && facts.Log is null or { IsBlank: true })
        {
            QuorumDirectory.MarkAsOnlyVoter(storage.Disk, _metadataDirectory, _configuration.NodeId);
        }
        else if (decision is StartDecision.Join && facts.Log is { IsMarked: true })
        {
            QuorumDirectory.RemoveMark(storage.Disk, _metadataDirectory);
        }

        FormatEmpty(facts);
        if (StartRules.HasLostLog(facts))
        {
            ReplacementMark.Save(storage.Disk, _metadataDirectory, Replacement.Refilling);
            LogLostLog(_metadataDirectory);
        }

        Warn(facts, voters);
        MetaProperties meta = ReadMeta(_metadataDirectory)!;
        if (decision is StartDecision.Create)
        {
            RecordCreation(facts, meta.ClusterId);
            LogCreating(meta.ClusterId, _metadataDirectory);
        }

        VersionedRecord[] bootstrap = [.. _formatter.ReadBootstrap(_metadataDirectory).Select(MetadataRecordCodec.Decode)];
        var identity = new BrokerIdentity(_configuration.NodeId, meta.ClusterId);
        return new PreparedNode(identity, meta.DirectoryId ?? Guid.Empty, FirstRecords(bootstrap), voters)
        {
            BootstrapRefusal = StartRules.WhyNoNewCluster(facts) ?? options.BootstrapRefusal,
        };
    }

    /// <summary>A single node without a configuration file has no older peer to suit, so it gets dead letters.</summary>
    private IEnumerable<VersionedRecord> NewClusterRecords()
    {
        var records = BootstrapRecords.Create(MetadataVersion.Default);
        var deadLetters = new VersionedRecord(new FeatureLevelRecord { Name = FeatureName.ShareVersion, FeatureLevel = 2 }, 0);
        return options.HasConfigurationFile || _configuration.ExpectsOtherNodes
            ? records
            : records.Select(record => record is (FeatureLevelRecord { Name: FeatureName.ShareVersion }, _) ? deadLetters : record);
    }

    /// <summary>A migration begins at the version of the brokers, even if the controllers were formatted for a release that has no ZooKeeper mode.</summary>
    private IReadOnlyList<VersionedRecord> FirstRecords(VersionedRecord[] formatted)
    {
        if (!_configuration.ZooKeeper.IsMigrating)
        {
            return formatted.Length > 0 ? formatted : BootstrapRecords.Create(MetadataVersion.Default);
        }

        MetadataVersion version = MetadataImage.Empty.After(formatted).Features.MetadataVersion;
        return MigrationControl.Bootstrap(version is { SupportsZkMigrationRecords: true, SupportsMetadataTransactions: true } ? version : _configuration.ZooKeeper.ProtocolVersion!);
    }

    private void Warn(StartFacts facts, IReadOnlyList<int> voters)
    {
        if (BootstrapServers.FirstMalformed(_configuration) is { } malformed)
        {
            LogMalformed(malformed);
        }

        if (voters.Count > 0 && BootstrapServers.NameAnotherNode(_configuration))
        {
            LogOwnCluster();
        }

        foreach (DirectoryContents directory in StartRules.MisplacedLogs(facts))
        {
            LogUnusedMetadataLog(directory.Path, _metadataDirectory);
        }
    }

    private void FormatEmpty(StartFacts facts)
    {
        DirectoryContents[] readable = [.. facts.Directories.Where(static directory => !directory.IsUnreadable)];
        if (readable.All(static directory => directory.ClusterId is not null))
        {
            return;
        }

        IReadOnlyList<string> formatted = _formatter.Format(new FormatOptions
        {
            // The metadata directory comes first, so that interrupted formatting can be resumed.
            LogDirectories = [.. readable.Select(static directory => directory.Path)],
            MetadataDirectory = _metadataDirectory,
            ClusterId = facts.MetadataDirectory.ClusterId ?? GivenClusterId ?? _formatter.NewClusterId(),
            NodeId = _configuration.NodeId,
            BootstrapRecords = [.. NewClusterRecords().Select(record => (ReadOnlyMemory<byte>)MetadataRecordCodec.Encode(record))],
        });
        foreach (string directory in formatted)
        {
            LogFormatted(directory);
        }
    }

    /// <summary>Without this record, a node that has lost its metadata log and has no partitions would look newly formatted.</summary>
    private void RecordCreation(StartFacts facts, string clusterId)
    {
        string text = $"Node {_configuration.NodeId} created cluster {clusterId}. This file keeps it from doing so again.\n";
        foreach (DirectoryContents directory in facts.Directories)
        {
            storage.Disk.ReplaceFile(Path.Combine(directory.Path, DirectoryContents.CreationFile), text);
        }
    }

    private void RequireOneCluster(StartFacts facts)
    {
        if (facts.MetadataDirectory.ClusterId is not { } clusterId)
        {
            return;
        }

        if (facts.Directories.FirstOrDefault(directory => (directory.ClusterId ?? clusterId) != clusterId) is { } other)
        {
            throw new BrokerStartException($"{other.Path} belongs to cluster {other.ClusterId}, but {_metadataDirectory} to cluster {clusterId}.");
        }

        if (options.ClusterId is { } required && clusterId != required)
        {
            throw new BrokerStartException($"{_metadataDirectory} belongs to cluster {clusterId}, but the broker must belong to cluster {required}.");
        }
    }

    /// <summary>A failed disk takes its log directory offline, but not the broker. A missing directory is created, except in a trial.</summary>
    public static bool IsReadable(IDisk disk, string directory, ILogger logger, bool isTrial)
    {
        if (isTrial && !disk.DirectoryExists(directory))
        {
            return true;
        }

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

    /// <summary>Returns null if the directory is not formatted.</summary>
    private MetaProperties? ReadMeta(string directory)
    {
        if (!storage.Disk.DirectoryExists(directory) || MetaProperties.Read(storage.Disk, directory) is not { } meta)
        {
            return null;
        }

        if (meta.NodeId != _configuration.NodeId)
        {
            throw new BrokerStartException($"{directory} belongs to node {meta.NodeId}, but node.id is {_configuration.NodeId}.");
        }

        if (meta.IsOfZooKeeperMode && _configuration.IsController)
        {
            throw new BrokerStartException(
                $"{directory} belongs to a cluster on ZooKeeper. Set zookeeper.connect and remove process.roles, or migrate as docs/operate/zookeeper.md says and set process.roles=broker.");
        }

        if (meta.DirectoryId is null && !IsTrial)
        {
            // The directory was formatted before directories had ids. From metadata version 3.7 on, a broker cannot register without them.
            meta = meta with { DirectoryId = KafkaUuid.Create(random) };
            meta.Write(storage.Disk, directory);
        }

        return meta;
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "Formatted {Directory}")]
    private partial void LogFormatted(string directory);

    [LoggerMessage(Level = LogLevel.Information, Message = "Creating the new cluster {ClusterId}, with its metadata in {Directory}")]
    private partial void LogCreating(string clusterId, string directory);

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Reason} The node retries until initial.broker.registration.timeout.ms has passed")]
    private partial void LogWaiting(string reason);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "{Directory} has a second __cluster_metadata-0, which is not used and can be deleted. This broker's copy of the metadata is in {Used}")]
    private partial void LogUnusedMetadataLog(string directory, string used);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "This node is the only voter of its own cluster, although controller.quorum.bootstrap.servers names other "
            + "nodes. If those nodes were started the same way, each node is a "
            + "separate cluster. docs/operate/growing.md explains how a single node grows")]
    private partial void LogOwnCluster();

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "{Directory} has no metadata, although this controller has been in use. That is expected after a restore. "
            + "If a disk is not mounted, stop the node and mount the disk. To give up all data and start again, empty all log directories")]
    private partial void LogLostLog(string directory);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "controller.quorum.bootstrap.servers has the entry '{Entry}', which is ignored. Write each server as host:port, and separate them with commas")]
    private partial void LogMalformed(string entry);

    [LoggerMessage(Level = LogLevel.Error, Message = "Log directory {Directory} cannot be read: the broker starts without it")]
    private static partial void LogUnreadable(ILogger logger, Exception failure, string directory);
}
