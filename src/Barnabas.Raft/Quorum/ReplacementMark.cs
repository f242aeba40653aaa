using Barnabas.Raft.Consensus;
using Barnabas.Raft.Log;
using Barnabas.Storage.Disk;

namespace Barnabas.Raft.Quorum;

/// <summary>
/// A file beside the metadata log of a controller that replaces a lost one. Until the controller has copied the metadata
/// and taken over the vote, the file keeps it from creating a cluster. In a broker's new log directory, the same file says
/// that the old disk is gone for good. Stateless.
/// </summary>
internal static class ReplacementMark
{
    public const string FileName = "replaces-lost-node";

    private const string Explanation = "This node only joins its cluster. It deletes this file when it has taken over from the lost node.\n";
    private const string Copied = "metadata=copied";

    /// <summary>The mark that a start writes lies within the log, so that it goes away when the operator restores the log.</summary>
    public static string PathOf(string logDirectory, Replacement stage) =>
        Path.Combine(stage == Replacement.Refilling ? MetadataLog.PathIn(logDirectory) : logDirectory, FileName);

    public static Replacement Read(IDisk disk, string logDirectory)
    {
        string path = Path.Combine(logDirectory, FileName);
        if (!disk.FileExists(path))
        {
            return disk.FileExists(PathOf(logDirectory, Replacement.Refilling)) ? Replacement.Refilling : Replacement.None;
        }

        return disk.ReadText(path).Contains(Copied, StringComparison.Ordinal) ? Replacement.Joining : Replacement.Copying;
    }

    /// <summary>Call this before formatting. Returns false, and does nothing, if the node has kept its metadata.</summary>
    public static bool Write(IDisk disk, string logDirectory)
    {
        if (QuorumDirectory.Read(disk, logDirectory) is { HasRecords: true })
        {
            return false;
        }

        Save(disk, logDirectory, Replacement.Copying);
        return true;
    }

    public static void Save(IDisk disk, string logDirectory, Replacement stage)
    {
        if (stage == Replacement.None)
        {
            Remove(disk, PathOf(logDirectory, Replacement.Refilling));
            Remove(disk, PathOf(logDirectory, Replacement.Joining));
            return;
        }

        string path = PathOf(logDirectory, stage);
        disk.EnsureDirectory(Path.GetDirectoryName(path)!);
        disk.ReplaceFile(path, stage == Replacement.Joining ? $"{Explanation}{Copied}\n" : Explanation);
    }

    private static void Remove(IDisk disk, string path)
    {
        if (disk.FileExists(path))
        {
            disk.DeleteFile(path);
            LogSyncer.Beside(disk, path).SyncDirectory(Path.GetDirectoryName(path)!);
        }
    }
}
