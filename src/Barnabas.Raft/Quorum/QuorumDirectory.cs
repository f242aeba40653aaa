using Barnabas.Raft.Log;
using Barnabas.Raft.Snapshots;
using Barnabas.Storage.Disk;

namespace Barnabas.Raft.Quorum;

/// <summary>What the files of a metadata log say before the log is opened. Immutable.</summary>
internal sealed record QuorumDirectory
{
    /// <summary>Whether the log, or a snapshot of it, has any record. The snapshot that formatting writes does not count.</summary>
    public bool HasRecords { get; init; }

    /// <summary>The voters at the node's last election; empty if the log names them or the node knew none, and null if it has never run.</summary>
    public IReadOnlyList<int>? LastVoters { get; init; }

    /// <summary>Whether <see cref="MarkAsOnlyVoter"/> was the last to write the quorum's state.</summary>
    public bool IsMarked { get; init; }

    /// <summary>Whether the directory holds nothing but the result of <see cref="MarkAsOnlyVoter"/>, whole or partial.</summary>
    public bool IsBlank { get; init; }

    /// <summary>The voters that formatting has named, as long as the log has no records. Otherwise null.</summary>
    public IReadOnlyList<int>? InitialVoters { get; init; }

    /// <summary>Returns null if the log directory has no metadata log.</summary>
    /// <exception cref="RaftStorageException">The quorum's state or the first snapshot cannot be read.</exception>
    public static QuorumDirectory? Read(IDisk disk, string logDirectory)
    {
        string directory = MetadataLog.PathIn(logDirectory);
        if (!disk.DirectoryExists(directory))
        {
            return null;
        }

        var stateFile = new QuorumStateFile(disk, directory);
        QuorumState? state = stateFile.Read();
        string[] paths = [.. disk.Files(directory).Select(name => Path.Combine(directory, name))];
        bool hasRecords = paths.Any(path => HoldsRecords(disk, path));
        return new QuorumDirectory
        {
            HasRecords = hasRecords,
            LastVoters = state?.Voters,
            IsMarked = !hasRecords && state is { LeaderEpoch: 0, Voters.Count: 1 },
            IsBlank = state is null or { LeaderEpoch: 0 }
                && paths.All(path => path.StartsWith(stateFile.FilePath, StringComparison.Ordinal)),
            InitialVoters = hasRecords ? null : ReadInitialVoters(disk, directory),
        };
    }

    /// <summary>Records that a node creates a new cluster, so that it does not look for one to join if its first start fails.</summary>
    public static void MarkAsOnlyVoter(IDisk disk, string logDirectory, int nodeId)
    {
        string directory = MetadataLog.PathIn(logDirectory);
        disk.EnsureDirectory(directory);
        new QuorumStateFile(disk, directory).Write(new QuorumState(-1, 0, -1, Guid.Empty, [nodeId]), isDynamic: false);
    }

    /// <summary>Undoes <see cref="MarkAsOnlyVoter"/>. Only for a directory that <see cref="IsMarked"/>, so no vote is forgotten.</summary>
    public static void RemoveMark(IDisk disk, string logDirectory)
    {
        string directory = MetadataLog.PathIn(logDirectory);
        disk.DeleteFile(new QuorumStateFile(disk, directory).FilePath);
        new LogSyncer(disk, directory).SyncDirectory(directory);
    }

    private static bool HoldsRecords(IDisk disk, string path) =>
        SnapshotFileName.TryParse(Path.GetFileName(path), out OffsetAndEpoch snapshot)
            ? snapshot.Offset > 0
            : path.EndsWith(".log", StringComparison.Ordinal) && disk.FileLength(path) > 0;

    private static int[]? ReadInitialVoters(IDisk disk, string directory)
    {
        string path = Path.Combine(directory, SnapshotFileName.Of(default));
        return disk.FileExists(path) && Snapshot.Read(disk, path, default).Voters is { IsDynamic: true, Voters: { } record }
            ? [.. record.Voters.Select(static voter => voter.VoterId)]
            : null;
    }
}
