using Barnabas.Raft.Log;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Disk;

namespace Barnabas.Cli.Storage;

/// <summary>Tells the users of offline tools about a journal that a crash has left. Stateless.</summary>
internal static class LeftJournal
{
    private const string Remedy = "Start the node, or run `barnabas storage replay-journal`.";

    /// <summary>Returns null if the log directory needs no replay, or if its node is running.</summary>
    /// <exception cref="IOException">The directory cannot be read.</exception>
    public static string? Describe(string directory) =>
        JournalRemains.NeedReplay(FileDisk.Instance, directory) && !IsInUse(directory)
            ? $"{directory} has a journal to replay, so other software refuses the directory. {Remedy}"
            : null;

    /// <summary>Returns a warning if the segments in a partition's directory may be incomplete, or null.</summary>
    public static string? WarnOfLog(string log)
    {
        // The metadata log does not use the journal.
        if (Path.GetDirectoryName(log) is not { } directory || log == MetadataLog.PathIn(directory))
        {
            return null;
        }

        try
        {
            return JournalRemains.HasFiles(FileDisk.Instance, directory) && !IsInUse(directory)
                ? $"{directory} has a journal to replay, so its segments may lack acknowledged records. {Remedy}"
                : null;
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return $"If {directory} has a journal to replay, its segments may lack records. "
                + $"That could not be checked: {failure.Message}";
        }
    }

    private static bool IsInUse(string directory) => FileDisk.IsLocked(Path.Combine(directory, ".lock"));
}
