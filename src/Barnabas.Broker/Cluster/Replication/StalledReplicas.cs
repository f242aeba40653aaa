using Barnabas.Storage;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Disk.Watching;
using Barnabas.Storage.Management;
using Barnabas.Storage.Records;

namespace Barnabas.Broker.Replication;

/// <summary>
/// Keeps the metadata loop away from log directories that hang, because it also serves all other partitions. Deletions there are put off, and new
/// logs go elsewhere. Owned by the metadata loop; <see cref="HasDueDeletions"/> is thread-safe.
/// </summary>
internal sealed class StalledReplicas(LogManager logs, DiskWatch watch)
{
    private volatile PartitionLog[] _toDelete = [];

    /// <summary>Whether <see cref="CatchUp"/> has work.</summary>
    public bool HasDueDeletions => _toDelete.Any(static log => !log.Activity.IsStalled);

    /// <summary>Finds the directories that hang, and makes the deletions that were put off in those that answer again.</summary>
    public void CatchUp()
    {
        watch.Probe();
        foreach (var log in Array.FindAll(_toDelete, static log => !log.Activity.IsStalled))
        {
            if (logs.Get(log.TopicPartition) == log)
            {
                logs.Delete(log.TopicPartition);
            }

            _toDelete = Array.FindAll(_toDelete, other => other != log);
        }
    }

    /// <summary>Deletes the log of a partition, now or when its disk answers.</summary>
    public void Delete(TopicPartition id)
    {
        if (logs.Get(id) is { Activity.IsStalled: true } log)
        {
            _toDelete = [.. _toDelete, log];
        }
        else
        {
            logs.Delete(id);
        }
    }

    /// <summary>Called before a log is opened or gets a new role, which needs its append lock.</summary>
    /// <exception cref="IOException">Its disk hangs, or it has yet to be deleted.</exception>
    public void Check(PartitionLog log)
    {
        if (log.Activity.IsStalled || _toDelete.Contains(log))
        {
            throw Stalled(log.Activity.Directory);
        }
    }

    /// <summary>Returns the directory for a log that is about to be opened, or null to leave the choice to the log manager.</summary>
    /// <exception cref="IOException">The log has to be on a disk that hangs.</exception>
    public LogDirectory? DirectoryFor(TopicPartition id, LogDirectory? assigned)
    {
        if (logs.Get(id) is not null || !logs.Directories.Any(static directory => directory.IsOverdue))
        {
            return assigned;
        }

        var chosen = assigned ?? logs.Directories.Where(static directory => directory.IsOnline)
            .OrderBy(static directory => directory.IsCordoned)
            .ThenBy(IsStalled)
            .ThenBy(static directory => directory.IsOverdue)
            .ThenBy(static directory => directory.LogCount)
            .FirstOrDefault();
        return chosen is not null && IsStalled(chosen) ? throw Stalled(chosen.DirectoryPath) : chosen;
    }

    private static IOException Stalled(string directory) => new($"The disk of {directory} is stalled.");

    private bool IsStalled(LogDirectory directory) => watch.Of(directory.DirectoryPath).IsStalled;
}
