using Barnabas.Simulation.Nodes.Disks;
using Barnabas.Storage;
using Barnabas.Storage.Checkpoints;
using Barnabas.Storage.Directories;

namespace Barnabas.Simulation.Nodes.Records;

/// <summary>
/// Checks that no checkpoint is ahead of a log that is new or was truncated. The next start would discard records below the old start offset, and never compact those
/// below the old cleaner offset.
/// </summary>
internal sealed class CheckpointCheck(Process process, ProcessDisk disk)
{
    /// <summary>How long a process may take to repeat a write that a full disk has refused.</summary>
    private static readonly TimeSpan Retry = TimeSpan.FromSeconds(3);

    private (PartitionLog? Log, long Start, long CleanedUpTo) _last;
    private bool _isSuspect;
    private long _excusedAt;

    /// <summary>Returns the promise that the replica breaks, or null.</summary>
    public string? Run(PartitionLog log)
    {
        _isSuspect |= log != _last.Log || log.LogStartOffset < _last.Start || log.CleanedUpTo < _last.CleanedUpTo;
        _last = (log, log.LogStartOffset, log.CleanedUpTo);
        if (!_isSuspect)
        {
            _excusedAt = process.World.Now;
            return null;
        }

        string directory = Path.GetDirectoryName(log.DirectoryPath)!;
        string? stale = FindStale(LogDirectory.LogStartOffsetFile, log.LogStartOffset) ?? FindStale(LogDirectory.CleanerOffsetFile, log.CleanedUpTo);
        _isSuspect = stale is not null;
        _excusedAt = Math.Max(disk.IsFull(directory) ? process.World.Now : _excusedAt, process.PausedUntil);
        return disk.HasRefusedAny && process.World.Now < _excusedAt + Retry.Ticks ? null : stale;

        string? FindStale(string file, long actual) =>
            CheckpointFile.ReadOffsets(disk, Path.Combine(directory, file)).GetValueOrDefault(log.TopicPartition) is var saved && saved > actual
                ? $"has {saved} in {Path.Combine(directory, file)}, but {actual} in its log"
                : null;
    }
}
