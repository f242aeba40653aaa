using Barnabas.Broker.Checks;
using Barnabas.Broker.Configuration;
using Barnabas.Metadata.Status;
using Barnabas.Raft.Log;
using Barnabas.Storage.Disk;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Metadata;

/// <summary>
/// The copies of the metadata that this node kept because its leader lacked committed records. Each copy is a problem of the node,
/// and pauses the node's cleanup, until the operator deletes the copy. One thread changes the list, and any may report it.
/// </summary>
internal sealed partial class UnverifiedCopies(IDisk disk, string logDirectory, CurrentConfiguration current, ILogger logger)
{
    private volatile string[] _copies = [];

    /// <summary>Finds the copies. Call it before any metadata is published. A running node makes no such copy.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    public void Load()
    {
        Use([.. MetadataStrays.In(disk, logDirectory).Where(HasFindings).Order(StringComparer.Ordinal)]);
        Array.ForEach(_copies, copy => LogKept(logger, copy));
    }

    /// <summary>Forgets the copies that the operator has deleted.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    public void ReleaseDeleted()
    {
        if (_copies is [])
        {
            return;
        }

        HashSet<string> present = [.. disk.Directories(logDirectory).Select(name => Path.Combine(logDirectory, name))];
        string log = MetadataLog.PathIn(logDirectory);

        // A copy has not been deleted if the volume is unmounted, or if the copy has taken the place of the log.
        if (present.Contains(log) && !HasFindings(log))
        {
            Use([.. _copies.Where(present.Contains)]);
            if (_copies is [])
            {
                LogReleased(logger);
            }
        }
    }

    public void Report(Inspection inspection)
    {
        foreach (string copy in _copies)
        {
            Problem problem = ProblemKind.MetadataUnverified.Of(
                $"Node {inspection.NodeId} has had metadata that the controllers lack, so it has paused retention and compaction. "
                + $"Its earlier metadata is in {copy}.",
                "Repeat the lost changes, above all a longer retention, as docs/operate/lost-majority.md describes. Then delete that "
                + "directory, which resumes the cleanup.");
            inspection.Report(problem with { Nodes = [inspection.NodeId] });
        }
    }

    private bool HasFindings(string directory) => disk.Files(directory).Contains(MetadataStrays.Findings);

    private void Use(string[] copies)
    {
        current.IsMetadataUnverified = copies.Length > 0;
        _copies = copies;
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Retention and compaction are paused on this node while {Copy} exists, because that copy has metadata that the "
            + "controllers lack. See docs/operate/lost-majority.md")]
    private static partial void LogKept(ILogger logger, string copy);

    [LoggerMessage(Level = LogLevel.Information, Message = "The copies of the metadata were deleted, so they no longer pause retention and compaction")]
    private static partial void LogReleased(ILogger logger);
}
