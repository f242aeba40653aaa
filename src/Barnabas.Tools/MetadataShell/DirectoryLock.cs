using Barnabas.Storage.Disk;
using Barnabas.Tools.Running;

namespace Barnabas.Tools.MetadataShell;

/// <summary>Takes the lock that a node holds on its log directory, whether the node is ours or Apache Kafka's. Stateless.</summary>
internal static class DirectoryLock
{
    /// <summary>
    /// Locks the directory two levels above a file, or returns null if it has no lock file. As in Apache Kafka, only directories that the path names count.
    /// </summary>
    /// <exception cref="ToolException">The lock is taken, or its file cannot be opened.</exception>
    public static IDisposable? TakeFor(string file)
    {
        string directory = ParentOf(ParentOf(file));
        string path = Path.Combine(directory, ".lock");
        if (!File.Exists(path))
        {
            return null;
        }

        try
        {
            return FileLock.TryTake(path) ?? throw new IOException("Another process holds its lock.");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new ToolException(
                $"Unable to lock {Path.GetFullPath(directory)}: {e.Message.TrimEnd('.')}. "
                + "Stop the broker or controller that uses this directory, or open a copy of the file.",
                e);
        }
    }

    private static string ParentOf(string path) => Path.GetDirectoryName(path) is { Length: > 0 } parent ? parent : path;
}
