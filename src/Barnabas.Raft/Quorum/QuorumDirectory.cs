using Barnabas.Raft.Log;
using Barnabas.Storage.Disk;

namespace Barnabas.Raft.Quorum;

/// <summary>What a metadata directory says about the voters before its log is read. Stateless.</summary>
internal static class QuorumDirectory
{
    /// <summary>The voters at the node's last election; empty if the log names them or the node knew none, and null if it has never run.</summary>
    /// <exception cref="RaftStorageException">The quorum's state cannot be read.</exception>
    public static IReadOnlyList<int>? LastVoters(IDisk disk, string logDirectory) => new QuorumStateFile(disk, MetadataLog.PathIn(logDirectory)).Read()?.Voters;

    /// <summary>Records that a newly formatted node bootstraps a new cluster, so that it does not look for one to join if its first start fails.</summary>
    public static void MarkAsOnlyVoter(IDisk disk, string logDirectory, int nodeId)
    {
        string directory = MetadataLog.PathIn(logDirectory);
        disk.EnsureDirectory(directory);
        new QuorumStateFile(disk, directory).Write(new QuorumState(-1, 0, -1, Guid.Empty, [nodeId]), isDynamic: false);
    }
}
