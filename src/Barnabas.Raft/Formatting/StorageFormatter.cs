using Barnabas.Protocol.RaftRecords;
using Barnabas.Protocol.Wire;
using Barnabas.Raft.Log;
using Barnabas.Raft.Quorum;
using Barnabas.Raft.Snapshots;
using Barnabas.Storage.Context;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Disk;

namespace Barnabas.Raft.Formatting;

/// <summary>
/// Formats log directories as Kafka's <c>storage format</c> does. Each gets <c>meta.properties</c> and <c>bootstrap.checkpoint</c>; if the quorum
/// keeps its voters in its log, the metadata directory also gets a snapshot that names them. Stateless except for the random source of ids.
/// </summary>
internal sealed class StorageFormatter(StorageContext storage, Random random)
{
    public const string BootstrapFileName = "bootstrap.checkpoint";

    /// <summary>A random cluster id in its text form.</summary>
    public string NewClusterId() => KafkaUuid.ToText(KafkaUuid.Create(random));

    /// <summary>
    /// Formats the directories that are not formatted yet. The others must belong to the same cluster and node. Can be repeated after an
    /// interruption.
    /// </summary>
    /// <returns>The directories that were formatted by this call.</returns>
    /// <exception cref="RaftStorageException">A directory belongs to another cluster or node.</exception>
    public IReadOnlyList<string> Format(FormatOptions options)
    {
        string metadataDirectory = options.MetadataDirectory ?? options.LogDirectories[0];
        var formatted = new List<string>();
        foreach (string directory in options.LogDirectories.Append(metadataDirectory).Distinct())
        {
            storage.Disk.EnsureDirectory(directory);
            if (MetaProperties.Read(storage.Disk, directory) is { } existing)
            {
                RequireSame(directory, existing, options);
                continue;
            }

            Guid directoryId = KafkaUuid.Create(random);
            // Written before meta.properties, whose presence marks a directory as formatted.
            Write(directory, BootstrapFileName, 0, VoterSetState.Static, options.BootstrapRecords);
            if (directory == metadataDirectory && options.InitialVoters is { } voters)
            {
                directoryId = voters.FirstOrDefault(voter => voter.Id == options.NodeId)?.DirectoryId ?? directoryId;
                WriteVoters(directory, voters);
            }

            new MetaProperties(options.ClusterId, options.NodeId, directoryId).Write(storage.Disk, directory);
            formatted.Add(directory);
        }

        return formatted;
    }

    /// <summary>
    /// The bootstrap records of a formatted directory; empty if it has none, as when Kafka 3.2 or older formatted it. Kafka 4.4 writes them into the snapshot
    /// at offset 0 instead of a file of their own (KIP-1170).
    /// </summary>
    public IReadOnlyList<ReadOnlyMemory<byte>> ReadBootstrap(string metadataDirectory)
    {
        string[] places =
            [Path.Combine(metadataDirectory, BootstrapFileName), Path.Combine(MetadataLog.PathIn(metadataDirectory), SnapshotFileName.Of(default))];
        return Array.Find(places, storage.Disk.FileExists) is { } path ? Snapshot.Read(storage.Disk, path, default).Records : [];
    }

    private static void RequireSame(string directory, MetaProperties existing, FormatOptions options)
    {
        if (existing.ClusterId != options.ClusterId || existing.NodeId != options.NodeId)
        {
            throw new RaftStorageException(
                $"{directory} is formatted for cluster {existing.ClusterId}, node {existing.NodeId}, not for cluster {options.ClusterId}, node {options.NodeId}.");
        }
    }

    private void WriteVoters(string directory, IReadOnlyList<InitialVoter> voters)
    {
        string logDirectory = MetadataLog.PathIn(directory);
        storage.Disk.EnsureDirectory(logDirectory);
        var set = new VotersRecord { Voters = [.. voters.OrderBy(static voter => voter.Id).Select(RecordOf)] };
        Write(logDirectory, SnapshotFileName.Of(default), storage.Now, new VoterSetState(1, set), []);
    }

    private void Write(string directory, string name, long lastTimestamp, VoterSetState voters, IReadOnlyList<ReadOnlyMemory<byte>> records)
    {
        using var writer = new SnapshotWriter(storage.Disk, directory, name, default, lastTimestamp, voters, storage.Now);
        foreach (ReadOnlyMemory<byte> record in records)
        {
            writer.Append(record);
        }

        writer.Freeze();
    }

    private static VotersRecord.Voter RecordOf(InitialVoter voter) => new()
    {
        VoterId = voter.Id,
        VoterDirectoryId = voter.DirectoryId,
        Endpoints = [new() { Name = voter.Listener, Host = voter.Host, Port = voter.Port }],
        KRaftVersionFeature = new VotersRecord.KRaftVersionFeature { MinSupportedVersion = 0, MaxSupportedVersion = 1 },
    };
}
