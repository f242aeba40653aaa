using Barnabas.Simulation.Nodes.Disks;
using Barnabas.Storage;
using Barnabas.Storage.Checkpoints;
using Barnabas.Storage.Directories;

namespace Barnabas.Simulation.Nodes.Records;

/// <summary>
/// Checks that no checkpoint is ahead of a log that is new or was truncated, unless a note makes it void. The next start would
/// discard records below the old start offset, and never compact those below the old cleaner offset.
/// </summary>
internal sealed class CheckpointCheck(ProcessDisk disk)
{
    private (PartitionLog? Log, long Start, long CleanedUpTo) _last;
    private bool _isSuspect;

    /// <summary>Returns the promise that the replica breaks, or null.</summary>
    public string? Run(PartitionLog log)
    {
        _isSuspect |= log != _last.Log || log.LogStartOffset < _last.Start || log.CleanedUpTo < _last.CleanedUpTo;
        _last = (log, log.LogStartOffset, log.CleanedUpTo);
        if (!_isSuspect || log.VoidAbove is not null)
        {
            return null;
        }

        _isSuspect = false;
        string directory = Path.GetDirectoryName(log.DirectoryPath)!;
        return FindStale(LogDirectory.LogStartOffsetFile, log.LogStartOffset) ?? FindStale(LogDirectory.CleanerOffsetFile, log.CleanedUpTo);

        string? FindStale(string file, long actual) =>
            CheckpointFile.ReadOffsets(disk, Path.Combine(directory, file)).GetValueOrDefault(log.TopicPartition) is var saved && saved > actual
                ? $"has {saved} in {Path.Combine(directory, file)}, but {actual} in its log"
                : null;
    }
}
