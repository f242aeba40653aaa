using System.Collections.Concurrent;
using System.Text;
using Barnabas.Storage.Context;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Records;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Management;

/// <summary>
/// Renames the directories of closed logs for deletion, or to set them aside. That has to wait while the log is being synced. Windows also refuses it while a
/// file is open, for example for a fetch that is being sent. The directory then gets a marker file, so that no later start loads it, and the rename is retried.
/// Thread-safe.
/// </summary>
internal sealed class DirectoryRemovals(DeletedLogs deleted, StorageContext context)
{
    /// <summary>Empty if the directory is to be deleted. Otherwise it holds the name under which the directory is set aside.</summary>
    public const string MarkerFile = ".removed";

    private readonly Lock _lock = new();
    private readonly List<Removal> _pending = [];

    /// <summary>The latest renames, each with its number from the directory's syncer. <see cref="Retry"/> forgets the synced ones.</summary>
    private readonly ConcurrentDictionary<(LogDirectory Directory, TopicPartition Partition), long> _renamed = [];

    private IDisk Disk => context.Disk;

    /// <summary>
    /// Closes a log and renames its directory, immediately if possible. <paramref name="ending"/> is <see cref="PartitionDirectoryName.Deleted"/> or
    /// <see cref="PartitionDirectoryName.Stray"/>.
    /// </summary>
    /// <returns>The new path.</returns>
    /// <exception cref="IOException">The disk failed.</exception>
    public string Remove(PartitionLog log, LogDirectory directory, string ending)
    {
        string target = NewPath(directory, log.TopicPartition, ending);
        var removal = new Removal(directory, log.TopicPartition, log.DirectoryPath, target, log.Config.FileDeleteDelayMs) { Log = log };
        lock (_lock)
        {
            if (!TryClose(removal, TimeSpan.Zero) || !TryWithin(TimeSpan.Zero, () => Rename(removal, removal.Target)))
            {
                _pending.Add(removal);
                StorageLog.RenameDeferred(context.Logger, removal.Source);
                TryWithin(InUseRetry.MaxWait, () => Mark(removal));
            }
        }

        return removal.Target;
    }

    /// <summary>Resumes the removal of a directory whose marker was found at startup.</summary>
    public void Resume(LogDirectory directory, TopicPartition partition, string path)
    {
        string name = Path.GetFileName(Disk.ReadText(Path.Combine(path, MarkerFile)));
        string target = name.Length == 0 ? NewPath(directory, partition, PartitionDirectoryName.Deleted)
            : name.EndsWith(PartitionDirectoryName.Stray, StringComparison.Ordinal) ? Path.Combine(directory.DirectoryPath, name)
            : NewPath(directory, partition, PartitionDirectoryName.Stray);
        lock (_lock)
        {
            _pending.Add(new(directory, partition, path, target, DelayMs: 0));
        }
    }

    /// <summary>Retries the renames in a log directory without waiting.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    public void Retry(LogDirectory directory)
    {
        Removal[] deferred;
        lock (_lock)
        {
            foreach (var synced in _renamed.Where(static rename => rename.Key.Directory.Syncer.IsSynced(rename.Value)))
            {
                _renamed.TryRemove(synced);
            }

            foreach (Removal removal in _pending.FindAll(removal => removal.Directory == directory))
            {
                if (TryClose(removal, TimeSpan.Zero))
                {
                    TryWithin(TimeSpan.Zero, () => Finish(removal, moveFiles: false));
                }
            }

            deferred = [.. _pending.Where(removal => removal.Directory == directory)];
        }

        // Outside the lock, which the metadata loop waits for.
        Array.ForEach(deferred, SyncMarker);
    }

    /// <summary>Called when the directory of a partition has been renamed or deleted.</summary>
    public void OnGone(LogDirectory directory, TopicPartition partition) => _renamed[(directory, partition)] = directory.Syncer.OnNameChanged();

    /// <summary>Waits for the logs in a directory whose removal is deferred, and closes their files.</summary>
    public void Close(LogDirectory directory)
    {
        List<Removal> deferred;
        lock (_lock)
        {
            deferred = _pending.FindAll(removal => removal.Directory == directory);
        }

        deferred.ForEach(static removal => TryClose(removal, Timeout.InfiniteTimeSpan));
    }

    /// <summary>Returns where the directory that <see cref="Remove"/> has given this path is at the moment.</summary>
    public string CurrentPathOf(string target)
    {
        lock (_lock)
        {
            return _pending.Find(removal => removal.Target == target)?.Source ?? target;
        }
    }

    /// <summary>Whether a power loss could bring back a log of the partition that was removed from a log directory.</summary>
    public bool IsUnsynced(LogDirectory directory, TopicPartition partition) =>
        _renamed.TryGetValue((directory, partition), out long change) && !directory.Syncer.IsSynced(change);

    /// <summary>Frees the name of a partition's directory if a removed log still has it.</summary>
    /// <exception cref="IOException">The disk failed, or another program still has a file open.</exception>
    public void Vacate(LogDirectory directory, TopicPartition partition)
    {
        lock (_lock)
        {
            if (_pending.Count == 0)
            {
                return;
            }

            string name = partition.ToString();
            StringComparison comparison = directory.IgnoresCase ? StringComparison.OrdinalIgnoreCase : StringComparison.Ordinal;
            if (_pending.Find(removal => removal.Directory == directory && name.Equals(Path.GetFileName(removal.Source), comparison)) is { } inTheWay)
            {
                if (!TryClose(inTheWay, TimeSpan.Zero))
                {
                    directory.SyncBriefly(() => TryClose(inTheWay, Timeout.InfiniteTimeSpan));
                }

                if (!TryWithin(TimeSpan.Zero, () => Finish(inTheWay, moveFiles: false)))
                {
                    using InUseRetry.Scope scope = InUseRetry.Within(InUseRetry.Brief);
                    Finish(inTheWay, moveFiles: true);
                }
            }

            // Without its marker, a start would find the partition in two log directories.
            _pending.FindAll(removal => removal.Partition == partition && removal.Directory.IsOnline && Disk.DirectoryExists(removal.Source))
                .ForEach(removal =>
                {
                    Mark(removal);
                    if (removal.HasUnsyncedMarker)
                    {
                        removal.Directory.SyncBriefly(() => SyncMarker(removal));
                    }
                });
        }
    }

    /// <summary>The log is closed before the rename. Code that then misses a file, such as a due deletion, sees a closed log and not a broken disk.</summary>
    private static bool TryClose(Removal removal, TimeSpan timeout)
    {
        if (removal.Log?.TryCloseHandles(timeout) == false)
        {
            return false;
        }

        removal.Log?.Relocation.RelocateTo(removal.Target);
        return true;
    }

    private static void SyncMarker(Removal removal)
    {
        try
        {
            if (removal.HasUnsyncedMarker)
            {
                removal.Directory.Syncer.SyncDirectory(removal.Source);
                removal.HasUnsyncedMarker = false;
            }
        }
        catch (DirectoryNotFoundException)
        {
            // Another thread has renamed the directory meanwhile, so it needs no marker.
        }
    }

    /// <summary>Returns false if a file is in use or the disk is full. <see cref="Retry"/> tries again later.</summary>
    private static bool TryWithin(TimeSpan limit, Action action)
    {
        using InUseRetry.Scope scope = InUseRetry.Within(limit);
        try
        {
            action();
            return true;
        }
        catch (IOException failure) when (failure.IsTransient())
        {
            return false;
        }
    }

    /// <summary>
    /// A stalled client can keep a fetch from completing for minutes. But our own open files can be renamed, so moving them out one by one frees the directory.
    /// </summary>
    private void Finish(Removal removal, bool moveFiles)
    {
        if (!Disk.DirectoryExists(removal.Source))
        {
            // It was deleted by hand.
            _pending.Remove(removal);
            return;
        }

        if (!moveFiles && !Disk.DirectoryExists(removal.Target))
        {
            // The rename may succeed even if there is no space for the marker.
            TryWithin(TimeSpan.Zero, () => Mark(removal));
            Rename(removal, removal.Target);
            if (removal.IsStray)
            {
                // It may be renamed back by hand.
                using InUseRetry.Scope scope = InUseRetry.Within(InUseRetry.MaxWait);
                Disk.DeleteFile(Path.Combine(removal.Target, MarkerFile));
            }

            return;
        }

        Mark(removal);
        SyncMarker(removal);
        Disk.EnsureDirectory(removal.Target);
        foreach (string name in Disk.Files(removal.Source).Where(static name => name != MarkerFile))
        {
            Disk.MoveFile(Path.Combine(removal.Source, name), Path.Combine(removal.Target, name));
        }

        removal.Directory.Syncer.SyncDirectory(removal.Target);
        string rest = NewPath(removal.Directory, removal.Partition, PartitionDirectoryName.Deleted);
        Rename(removal, rest);
        deleted.Add(rest, context.UptimeAfter(removal.DelayMs));
    }

    private void Rename(Removal removal, string to)
    {
        Disk.MoveDirectory(removal.Source, to);
        OnGone(removal.Directory, removal.Partition);
        _pending.Remove(removal);
        if (!removal.IsStray)
        {
            deleted.Add(removal.Target, context.UptimeAfter(removal.DelayMs));
        }
    }

    private void Mark(Removal removal)
    {
        string marker = Path.Combine(removal.Source, MarkerFile);
        if (Disk.FileExists(marker))
        {
            return;
        }

        if (removal.IsStray)
        {
            // Write atomically, because an empty marker would cause the files to be deleted.
            string prepared = "";
            byte[] name = Encoding.UTF8.GetBytes(Path.GetFileName(removal.Target));
            removal.Directory.SyncBriefly(() => prepared = removal.Directory.Syncer.Prepare(marker, name));
            Disk.MoveFile(prepared, marker);
            removal.HasUnsyncedMarker = true;
            return;
        }

        try
        {
            CreateEmpty(marker);
        }
        catch (IOException failure) when (failure.IsDiskFull())
        {
            // Deleting a topic is how an operator frees space. The oldest segments are deleted first, so a crash leaves what retention would have left.
            foreach (string segment in Disk.Files(removal.Source).Where(static name => name.EndsWith(LogFileNames.Log, StringComparison.Ordinal)).Order(StringComparer.Ordinal))
            {
                Disk.DeleteFile(Path.Combine(removal.Source, segment));
            }

            CreateEmpty(marker);
        }

        removal.HasUnsyncedMarker = true;
    }

    private void CreateEmpty(string path) => Disk.Open(path, create: true).Dispose();

    private string NewPath(LogDirectory directory, TopicPartition partition, string ending) =>
        Path.Combine(directory.DirectoryPath, PartitionDirectoryName.Of(partition, context.NewId(), ending));

    private sealed record Removal(LogDirectory Directory, TopicPartition Partition, string Source, string Target, long DelayMs)
    {
        /// <summary>Null if the directory was found at startup.</summary>
        public PartitionLog? Log { get; init; }

        public bool HasUnsyncedMarker { get; set; }

        public bool IsStray => Target.EndsWith(PartitionDirectoryName.Stray, StringComparison.Ordinal);
    }
}
