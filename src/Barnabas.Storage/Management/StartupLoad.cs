using System.Collections.Concurrent;
using Barnabas.Storage.Context;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Loading;
using Barnabas.Storage.Records;

namespace Barnabas.Storage.Management;

/// <summary>Locks and loads the directories of a <see cref="LogManager"/> in parallel, and gives it their logs. Used once, at the start.</summary>
internal sealed class StartupLoad(LogManager manager, ConcurrentDictionary<TopicPartition, PartitionLog> logs, DeletedLogs deleted, LogManagerOptions options, StorageContext context)
{
    private readonly ConcurrentDictionary<TopicPartition, long> _highWatermarks = [];
    private readonly ConcurrentDictionary<LogDirectory, Dictionary<TopicPartition, long>> _checkpoints = [];
    private readonly ConcurrentDictionary<LogDirectory, Dictionary<TopicPartition, long>> _recoveryPoints = [];
    private readonly ConcurrentDictionary<LogDirectory, ReplayReport> _replays = [];
    private readonly ConcurrentQueue<PartitionLog> _loaded = new();
    private readonly ConcurrentQueue<(LogDirectory Directory, string Path)> _toDelete = new();

    private IEnumerable<LogDirectory> Online => manager.Directories.Where(static directory => directory.IsOnline);

    /// <summary>Returns the high watermarks of the last run.</summary>
    /// <exception cref="IOException">Every directory failed, one is in use by another broker, or two contain the same partition of one topic.</exception>
    public IReadOnlyDictionary<TopicPartition, long> Run()
    {
        foreach (LogDirectory directory in manager.Directories)
        {
            try
            {
                directory.Enter();
            }
            catch (IOException exception) when (exception is not DirectoryInUseException)
            {
                manager.OnFailure(directory.DirectoryPath, exception);
            }
        }

        // Taken before the load, because one damaged log makes its whole directory count as unclean.
        LogDirectory[] stoppedCleanly = [.. Online.Where(static directory => directory.HadCleanShutdown)];
        manager.Moving.FinishInterrupted();
        context.Threads.ForEach(Online, manager.Directories.Count, Replay);
        context.Threads.ForEach(Online, manager.Directories.Count, Load);
        Register();
        FindMissing(stoppedCleanly);
        ChooseHighWatermarks();
        LoadUnreportedMoves();
        ResumeDeletions();
        return Online.Any() ? _highWatermarks : throw new IOException("None of the log directories is usable.");
    }

    private void Replay(LogDirectory directory)
    {
        try
        {
            _replays[directory] = new JournalReplay(directory, manager.Directories, context).Run();
        }
        catch (IOException exception)
        {
            manager.OnFailure(directory.DirectoryPath, exception);
        }
    }

    private void Load(LogDirectory directory)
    {
        try
        {
            var checkpoint = _checkpoints[directory] = directory.Checkpoints.Read(LogDirectory.HighWatermarkFile);
            var loader = new DirectoryLoader(directory, _replays[directory], manager.Removals, options, context);
            foreach (PartitionLog log in loader.Load())
            {
                _loaded.Enqueue(log);
                if (log.VoidAbove is { } limit && checkpoint.TryGetValue(log.TopicPartition, out long committed))
                {
                    checkpoint[log.TopicPartition] = Math.Min(committed, limit);
                }
            }

            _recoveryPoints[directory] = loader.RecoveryPoints;
            loader.Deleted.ForEach(path => _toDelete.Enqueue((directory, path)));
        }
        catch (IOException exception)
        {
            // Applies to a full disk too, because a directory that was not loaded must not be mistaken for one without these logs.
            manager.OnFailure(directory.DirectoryPath, exception);
        }
    }

    private void ResumeDeletions()
    {
        var deletions = new ResumedDeletions(manager, deleted, context);
        foreach ((LogDirectory directory, string path) in _toDelete)
        {
            deletions.Resume(directory, path);
        }
    }

    /// <summary>
    /// Finds the logs that had records, and whose directory is gone or empty. After a clean stop, the recovery points list
    /// only the closed logs and the pending losses, so a log that was deleted on purpose does not make the start unclean.
    /// </summary>
    private void FindMissing(LogDirectory[] stoppedCleanly)
    {
        foreach (var (directory, recoveryPoints) in _recoveryPoints)
        {
            var committed = _checkpoints[directory];
            bool wasClean = stoppedCleanly.Contains(directory);

            // Damage to a log may have hit the recovery points too.
            bool isComplete = directory.HadCleanShutdown && !directory.Checkpoints.LackedRecoveryPoints;
            var listed = isComplete ? recoveryPoints.Keys : recoveryPoints.Keys.Union(committed.Keys);
            foreach (TopicPartition partition in listed)
            {
                // After a crash, a log may be empty because it was cut, or because nothing had been flushed.
                long promised = Math.Max(recoveryPoints.GetValueOrDefault(partition), committed.GetValueOrDefault(partition));
                PartitionLog? log = logs.GetValueOrDefault(partition) ?? manager.Moving.Find(partition);
                bool isEmptied = wasClean && log is { LogEndOffset: 0, WasDamaged: false } && log.Home == directory;
                if (promised > 0 && (log is null || isEmptied))
                {
                    manager.Missing[partition] = promised;
                    directory.OnDamageFound();
                    if (log is not null)
                    {
                        // The next checkpoint has the offsets of the empty log, even if this start fails.
                        context.Report(new LogEvent.Missing(partition, promised));
                        log.NoteLost(true);
                    }
                }
            }
        }
    }

    /// <summary>Only from the directories that were loaded: in any other, a log that seems to have left may still be there.</summary>
    private void LoadUnreportedMoves()
    {
        foreach (LogDirectory directory in Online)
        {
            try
            {
                manager.Moving.Unreported.Load(directory);
            }
            catch (IOException exception)
            {
                manager.OnFailure(directory.DirectoryPath, exception);
            }
        }
    }

    /// <summary>Only the entry in a log's own directory counts, because its void notes do not reach one that it has left.</summary>
    private void ChooseHighWatermarks()
    {
        foreach (PartitionLog log in logs.Values.Concat(manager.Moving.All.Where(copy => !logs.ContainsKey(copy.TopicPartition))))
        {
            if (_checkpoints[manager.DirectoryOf(log)].TryGetValue(log.TopicPartition, out long offset))
            {
                _highWatermarks[log.TopicPartition] = offset;
            }
        }

        // Several logs of one name cannot share an entry.
        foreach (PartitionLog log in manager.Namesakes.All.SelectMany(namesake => new[] { namesake, logs[namesake.TopicPartition] }))
        {
            _highWatermarks.TryRemove(log.TopicPartition, out _);
            long checkpointed = _checkpoints[manager.DirectoryOf(log)].GetValueOrDefault(log.TopicPartition);
            log.UpdateHighWatermark(Math.Max(log.HighWatermark, Math.Min(checkpointed, log.LogEndOffset)));
        }
    }

    /// <exception cref="IOException">A partition is in two directories, and only an operator can tell which copy is the right one.</exception>
    private void Register()
    {
        string? doubled = null;
        foreach (PartitionLog log in _loaded)
        {
            bool isCopy = log.DirectoryPath.EndsWith(PartitionDirectoryName.Future, StringComparison.Ordinal);
            if (isCopy ? manager.Moving.TryAdd(log) : logs.TryAdd(log.TopicPartition, log) || manager.Namesakes.TryAdd(log))
            {
                manager.DirectoryOf(log).CountLogs(1);
                continue;
            }

            PartitionLog first = isCopy ? manager.Moving.Find(log.TopicPartition)! : logs[log.TopicPartition];
            doubled = $"{log.TopicPartition} is in two log directories, {first.DirectoryPath} and {log.DirectoryPath}. Move the outdated one away.";
            log.CloseHandles();
        }

        if (doubled is not null)
        {
            throw new IOException(doubled);
        }
    }
}
