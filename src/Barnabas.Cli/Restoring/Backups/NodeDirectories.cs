using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Barnabas.Broker.Backups;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.LogDirs;
using Barnabas.Metadata.Records;
using Barnabas.Protocol.Wire;
using Barnabas.Raft;
using Barnabas.Raft.Formatting;
using Barnabas.Raft.Log;
using Barnabas.Raft.Quorum;
using Barnabas.Raft.Snapshots;
using Barnabas.Storage;
using Barnabas.Storage.Configuration;
using Barnabas.Storage.Context;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Management;
using Barnabas.Storage.Records;

namespace Barnabas.Cli.Restoring.Backups;

/// <summary>How the node's quorum begins.</summary>
/// <param name="HasMetadata">False for a node that fetches the metadata from the quorum.</param>
/// <param name="Voters">Null if they are configured.</param>
/// <param name="Credentials">They never pass through the store.</param>
internal sealed record FirstQuorum(bool HasMetadata, InitialVoter[]? Voters, IReadOnlyList<VersionedRecord> Credentials);

/// <summary>
/// Fills a node's empty directories as if the planned cluster had run and stopped cleanly, so its start needs no special case.
/// Until that is done, a file in the metadata directory names the directories. No node starts with that file, so
/// they hold nothing but an unfinished restore, and the next one may empty them. Used once.
/// </summary>
internal sealed class NodeDirectories(BrokerConfiguration node, StorageContext storage, Random random)
{
    private const string LockFile = ".restore.lock";
    private const string TokenFile = ".restore.token";

    private readonly string _metadata = LogDirectory.FullPath(node.MetadataLogDir);

    private IDisk Disk => storage.Disk;

    private string Marker => Path.Combine(_metadata, DirectoryContents.RestoreFile);

    private string[] All => [.. node.LogDirs.Select(LogDirectory.FullPath).Prepend(_metadata).Distinct()];

    /// <summary>Returns null if the directories may be filled.</summary>
    public string? FindError(string? clusterId)
    {
        foreach (string path in All.Except(Unfinished()).Where(Disk.DirectoryExists))
        {
            string? owner = MetaProperties.Read(Disk, path)?.ClusterId;
            if (owner is not null && owner == clusterId)
            {
                return $"{path} has already been restored or formatted for cluster {owner}. "
                    + "Start the node, or empty its directories to restore it again.";
            }

            if (owner is not null || DirectoryContents.Read(Disk, path, null) is { HasOtherData: true } or { HasMetadataLog: true })
            {
                string whose = owner is null ? "" : $" of cluster {owner}";
                return $"{path} holds data{whose}. A restore needs empty directories: move the data away, or change log.dirs.";
            }
        }

        return null;
    }

    /// <summary>Returns a random name that these directories keep, so that a repeated restore is not taken for a second copy.</summary>
    /// <exception cref="IOException">The disk failed, or the directories are in use.</exception>
    public string Token()
    {
        using IDisposable held = Lock();
        string path = Path.Combine(_metadata, TokenFile);
        if (!Disk.FileExists(path))
        {
            Disk.ReplaceFile(path, KafkaUuid.ToText(KafkaUuid.Create(random)));
        }

        return Disk.ReadText(path);
    }

    /// <exception cref="IOException">The disk failed, or the directories are in use.</exception>
    public async Task FillAsync(RestorePlan plan, FirstQuorum quorum, LogFilling filling)
    {
        using IDisposable held = Lock();

        // Reading the store may have taken minutes.
        if (FindError(plan.Cluster.ClusterId) is { } error)
        {
            throw new IOException(error);
        }

        foreach (string directory in Unfinished().Intersect(All).Where(Disk.DirectoryExists))
        {
            Empty(directory);
        }

        Disk.ReplaceFile(Marker, string.Concat(All.Select(static directory => directory + "\n")));
        new StorageFormatter(storage, random).Format(new FormatOptions
        {
            LogDirectories = All,
            MetadataDirectory = _metadata,
            ClusterId = plan.Cluster.ClusterId,
            NodeId = node.NodeId,
            BootstrapRecords = [.. RestoredMetadata.Features(plan.Cluster).Select(Encode)],
            InitialVoters = quorum.Voters,
        });
        if (quorum.HasMetadata)
        {
            WriteSnapshot(plan, quorum);
        }

        if (node.IsBroker)
        {
            await WriteLogsAsync(plan, filling).ConfigureAwait(false);
        }

        Disk.DeleteFile(Marker);
        new LogSyncer(Disk, _metadata).SyncDirectory(_metadata);
    }

    private static ReadOnlyMemory<byte> Encode(VersionedRecord record) => MetadataRecordCodec.Encode(record);

    private IDisposable Lock()
    {
        Disk.EnsureDirectory(_metadata);
        return Disk.TryLock(Path.Combine(_metadata, LockFile)) ?? throw new IOException($"Another restore is filling {_metadata}.");
    }

    private string[] Unfinished() =>
        Disk.FileExists(Marker) ? Disk.ReadText(Marker).Split('\n', StringSplitOptions.RemoveEmptyEntries) : [];

    /// <summary>Spares what an empty directory may have had: hidden files, and directories that are no logs, such as lost+found.</summary>
    private void Empty(string directory)
    {
        foreach (string name in Disk.Directories(directory).Where(static name => TopicPartition.TryParse(name, out _)))
        {
            Disk.DeleteDirectory(Path.Combine(directory, name));
        }

        foreach (string name in Disk.Files(directory).Where(static name => !name.StartsWith('.') && name != DirectoryContents.RestoreFile))
        {
            Disk.DeleteFile(Path.Combine(directory, name));
        }
    }

    /// <summary>A voter with this snapshot never votes for an empty one, which it would with bootstrap records.</summary>
    private void WriteSnapshot(RestorePlan plan, FirstQuorum quorum)
    {
        string directory = MetadataLog.PathIn(_metadata);
        string formatted = Path.Combine(directory, SnapshotFileName.Of(default));
        Disk.EnsureDirectory(directory);
        VoterSetState voters = quorum.Voters is null ? VoterSetState.Static : Snapshot.Read(Disk, formatted, default).Voters;
        OffsetAndEpoch id = RestoredMetadata.SnapshotId;

        // Each node is restored at another time, and all need the same lineage.
        long hash = BinaryPrimitives.ReadInt64BigEndian(SHA256.HashData(Encoding.UTF8.GetBytes(plan.Cluster.ClusterId)));
        var lineage = new Lineage([new EpochSpan(id.Epoch, 0, id.Offset, hash | long.MinValue)]);
        using var writer = new SnapshotWriter(Disk, directory, SnapshotFileName.Of(id), id, storage.Now, voters, storage.Now, lineage);
        foreach (VersionedRecord record in RestoredMetadata.Of(plan.Cluster).Concat(quorum.Credentials))
        {
            writer.Append(Encode(record));
        }

        writer.Freeze();
    }

    private async Task WriteLogsAsync(RestorePlan plan, LogFilling filling)
    {
        IOException? failure = null;
        StorageContext watched = storage with { OnDirectoryFailure = (_, cause) => failure ??= cause };
        var options = new LogManagerOptions { LogDirectories = node.LogDirs, Context = watched };
        using var logs = LogManager.Open(options);
        var topics = plan.Cluster.Topics.ToDictionary(static topic => topic.Id);
        foreach (var ofTopic in plan.Logs.GroupBy(static planned => planned.TopicId))
        {
            SavedTopic topic = topics[ofTopic.Key];

            // The shutdown flushes everything once.
            LogConfig config = node.ForTopic(topic.Settings).Log with { FlushMessages = long.MaxValue };
            foreach (PlannedLog planned in ofTopic.Where(planned => topic.Partitions[planned.Partition].Replicas.Contains(node.NodeId)))
            {
                PartitionLog log = logs.GetOrCreate(new TopicPartition(topic.Name, planned.Partition), topic.Id, config);
                filling.Begin(log, planned, topic.Partitions[planned.Partition].LeaderEpoch);
            }
        }

        await filling.FinishAsync().ConfigureAwait(false);
        logs.Shutdown(RestoredMetadata.BrokerEpoch);

        // A shutdown only logs a full disk, and leaves out the marker.
        LogDirectory? failed = logs.Directories.FirstOrDefault(
            directory => !directory.IsOnline || !CleanShutdownFile.Exists(Disk, directory.DirectoryPath));
        if (failed is not null)
        {
            throw failure ?? new IOException($"{failed.DirectoryPath} is full, or has failed.");
        }
    }
}
