using Barnabas.Storage.Disk;

namespace Barnabas.Raft.Quorum;

/// <summary>
/// A file beside the metadata log of a controller that replaces a lost one. Until the controller has copied the metadata
/// and taken over the vote, the file keeps it from creating a cluster. Only its presence counts. Stateless.
/// </summary>
internal static class ReplacementMark
{
    public const string FileName = "replaces-lost-node";

    public static bool IsIn(IDisk disk, string logDirectory) => disk.FileExists(Path.Combine(logDirectory, FileName));

    /// <summary>Call this before formatting. Does nothing if the node has kept its metadata.</summary>
    public static void Write(IDisk disk, string logDirectory)
    {
        if (QuorumDirectory.Read(disk, logDirectory) is not { HasRecords: true })
        {
            disk.EnsureDirectory(logDirectory);
            disk.ReplaceFile(Path.Combine(logDirectory, FileName), "This node only joins its cluster. It deletes this file when it votes.\n");
        }
    }

    public static void Remove(IDisk disk, string logDirectory)
    {
        disk.DeleteFile(Path.Combine(logDirectory, FileName));
        new LogSyncer(disk, logDirectory).SyncDirectory(logDirectory);
    }
}
