using System.Collections.Concurrent;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Wire;
using Barnabas.Storage.Compaction;
using Barnabas.Storage.Configuration;
using Barnabas.Storage.Context;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Loading;
using Barnabas.Storage.Management.Moving;
using Barnabas.Storage.Records;

namespace Barnabas.Storage.Management;

/// <summary>
/// All partition logs of a broker in its log directories. <see cref="Open"/> loads every log and recovers it if necessary, <see cref="Tick(long)"/> takes care of
/// retention, flushing, checkpoints and delayed deletion, and <see cref="Shutdown"/> closes everything. A directory that fails goes offline with its logs; the
/// others stay in use. Thread-safe; <see cref="Tick(long)"/> is called by one loop.
/// </summary>
internal sealed class LogManager : IDisposable
{
    private readonly LogManagerOptions _options;
    private readonly StorageContext _context;
    private readonly LogDirectory[] _directories;
    private readonly ConcurrentDictionary<TopicPartition, PartitionLog> _logs = [];
    private readonly ConcurrentDictionary<TopicPartition, Guid> _wentOffline = [];
    private readonly DeletedLogs _deleted = new();
    private readonly ConcurrentQueue<Action> _releases = new();
    private readonly Lock _creation = new();
    private readonly LogMaintenance[] _upkeep;
    private readonly CompactionPasses _compactions;
    private bool _stopped;

    private LogManager(LogManagerOptions options)
    {
        _options = options;
        _context = options.Context with
        {
            OnDirectoryFailure = OnFailure,
            OnTimedWork = OnTimedWork,
        };
        _directories = [.. options.LogDirectories.Select(path => new LogDirectory(path, _context))];
        Ends = new RememberedEnds(this, options.HostMemory, _context.Logger);
        Absent = new AbsentBrokers(this, _context.Disk);
        Removals = new DirectoryRemovals(_deleted, _context);
        Moving = new MovingLogs(this, _logs, _creation, _deleted, _context);
        Namesakes = new Namesakes(this, _logs, _creation);
        Checkpoints = new LogCheckpoints(_directories, () => AllLogs, GuardedUnlessStalled);
        _compactions = new CompactionPasses(this, CurrentLogs, _context);
        _upkeep = [.. _directories.Select(directory => new LogMaintenance(this, directory, _deleted, options, _context))];
    }

    public IReadOnlyList<LogDirectory> Directories => _directories;

    public ICollection<PartitionLog> Logs => _logs.Values;

    /// <summary>The future logs: copies that are being moved to another directory.</summary>
    internal MovingLogs Moving { get; }

    internal DirectoryRemovals Removals { get; }

    internal RememberedEnds Ends { get; }

    internal AbsentBrokers Absent { get; }

    internal Namesakes Namesakes { get; }

    internal LogCheckpoints Checkpoints { get; }

    /// <summary>Whether the broker would have heard of a longer retention. Later leaders repeat what a leader has deleted.</summary>
    internal Func<bool> KnowsSettings { get; set; } = static () => true;

    /// <summary>The logs that the start did not find, with the offsets that they had reached. Their topics may be deleted.</summary>
    internal Dictionary<TopicPartition, long> Missing { get; } = [];

    /// <inheritdoc cref="LogManagerOptions.IsCleanupPaused"/>
    internal bool IsCleanupPaused => _options.IsCleanupPaused();

    internal SalvageCounts Salvages => _context.Salvages;

    /// <summary>Whether the file system of any log directory ignores the case of names.</summary>
    internal bool IgnoresCase => _directories.Any(static directory => directory.IgnoresCase);

    /// <summary>The high watermarks of the last run, with which the broker starts. A partition that is not listed starts with 0.</summary>
    public IReadOnlyDictionary<TopicPartition, long> HighWatermarks { get; private set; } = new Dictionary<TopicPartition, long>();

    /// <summary>Whether the last shutdown was clean in every directory.</summary>
    public bool HadCleanShutdown => _directories.All(directory => directory.HadCleanShutdown);

    /// <summary>The broker epoch of the last run if no directory has lost any of its records, otherwise -1 (KIP-966).</summary>
    public long PreviousBrokerEpoch =>
        _directories.Select(directory => directory.PreviousBrokerEpoch).Distinct().ToArray() is [>= 0 and var epoch]
            ? epoch
            : Ends.ProvenEpoch;

    /// <summary>A log that is taking over is in two of these collections for a moment.</summary>
    private IEnumerable<PartitionLog> AllLogs =>
        Moving.IsEmpty && Namesakes.All.IsEmpty ? _logs.Values : Moving.All.Union(Namesakes.All).Union(_logs.Values);

    /// <summary>Unlike <see cref="Logs"/>, this makes no copy, and may miss a log that is added meanwhile.</summary>
    private IEnumerable<PartitionLog> CurrentLogs => _logs.Select(static entry => entry.Value);

    /// <summary>Locks and loads all directories. A directory that fails is offline from the start.</summary>
    /// <exception cref="IOException">Every directory failed, one is in use by another broker, or two contain the same partition of one topic.</exception>
    public static LogManager Open(LogManagerOptions options)
    {
        var manager = new LogManager(options);
        try
        {
            manager.HighWatermarks = new StartupLoad(manager, manager._logs, manager._deleted, options, manager._context).Run();
            foreach (PartitionLog log in manager.CurrentLogs)
            {
                log.CheckpointedHighWatermark = manager.HighWatermarks.GetValueOrDefault(log.TopicPartition);
            }

            manager.Absent.Load();
            manager.Ends.Check();
            foreach (LogDirectory directory in manager._directories.Where(static directory => directory.IsOnline))
            {
                directory.Journal.Start(manager.LogsIn(directory).Count(static log => log.LogEndOffset > 0));
            }

            return manager;
        }
        catch
        {
            manager.Dispose();
            throw;
        }
    }

    public PartitionLog? Get(TopicPartition partition) => _logs.GetValueOrDefault(partition);

    /// <summary>Makes no copy, and may miss a log that is added meanwhile.</summary>
    internal IEnumerable<PartitionLog> LogsIn(LogDirectory directory) => CurrentLogs.Where(log => log.Home == directory);

    /// <summary>Whether a partition has no log because the log's directory has failed since the start.</summary>
    internal bool WentOffline(TopicPartition partition, Guid topicId) =>
        Get(partition) is null && _wentOffline.TryGetValue(partition, out Guid owner) && !DirectoryNames.IsAnotherTopic(owner, topicId);

    /// <summary>
    /// Returns the log of a partition and applies the settings to it. A new log is created in the given directory or, without one,
    /// in the online directory with the fewest logs.
    /// </summary>
    /// <exception cref="IOException">No directory is online, the disk failed or is full, or the partition's directory belongs to another topic.</exception>
    public PartitionLog GetOrCreate(TopicPartition partition, Guid topicId, LogConfig config, LogDirectory? directory = null)
    {
        if (!_logs.TryGetValue(partition, out PartitionLog? log))
        {
            lock (_creation)
            {
                if (!_logs.TryGetValue(partition, out log))
                {
                    log = Moving.Adopt(partition, topicId, directory);
                    if (log is null)
                    {
                        directory ??= Moving.TakePreference(partition);
                        return directory is null ? CreateAnywhere(partition, topicId, config) : Create(partition, topicId, config, directory);
                    }
                }
            }
        }

        if (DirectoryNames.IsAnotherTopic(log.TopicId, topicId))
        {
            throw new IOException(
                $"{log.DirectoryPath} belongs to the topic with id {KafkaUuid.ToText(log.TopicId)}, not {KafkaUuid.ToText(topicId)}. Move it away.");
        }

        log.UpdateConfig(config);
        AssignTopicId(log, topicId);
        Ends.Track(log);
        return log;
    }

    /// <summary>Removes a partition's log immediately. Its directory is renamed, and deleted after <c>file.delete.delay.ms</c>.</summary>
    public ErrorCode Delete(TopicPartition partition) => TakeAway(partition, PartitionDirectoryName.Deleted, out _);

    /// <summary>
    /// Removes a log that does not seem to belong on this broker. Its files are kept in a directory whose name ends in
    /// <c>-stray</c>.
    /// </summary>
    /// <param name="partition">The partition of the log.</param>
    /// <param name="directory">The new path of its directory, or null if there was an error.</param>
    public ErrorCode SetAside(TopicPartition partition, out string? directory) => TakeAway(partition, PartitionDirectoryName.Stray, out directory);

    /// <summary>Applies changed settings to all logs of a topic.</summary>
    public void UpdateConfig(string topic, LogConfig config)
    {
        foreach ((TopicPartition partition, PartitionLog log) in _logs)
        {
            if (partition.Topic == topic)
            {
                log.UpdateConfig(config);
            }
        }
    }

    /// <summary>Also covers the logs that will stay unused, so that the next checkpoint does not lose their high watermarks.</summary>
    internal void RestoreHighWatermarks()
    {
        foreach (PartitionLog log in CurrentLogs)
        {
            log.RestoreHighWatermark();
        }
    }

    /// <summary>Whether a log ends below the high watermark of the last run. Meaningful until it gets its first role.</summary>
    internal bool LacksCommitted(PartitionLog log) => log.LogEndOffset < HighWatermarks.GetValueOrDefault(log.TopicPartition);

    public LogDirectory DirectoryOf(PartitionLog log)
    {
        string parent = Path.GetDirectoryName(log.DirectoryPath)!;
        return Array.Find(_directories, directory => directory.DirectoryPath == parent)
            ?? throw new ArgumentException($"{log.DirectoryPath} is in none of the log directories.", nameof(log));
    }

    internal LogDirectory? FindOnline(Guid directoryId) =>
        Array.Find(_directories, directory => directory.IsOnline && directory.Meta?.DirectoryId == directoryId);

    /// <summary>
    /// Runs the tasks that are due: retention, flushing by time, delayed deletions, checkpoints, and the expiry of producers. Call it about once a second.
    /// </summary>
    /// <param name="now">The time in milliseconds since the epoch.</param>
    public void Tick(long now)
    {
        long uptime = _context.UptimeAt(now);
        WatchDisks();
        Array.ForEach(_directories, directory => Tick(directory, now, uptime));
    }

    /// <summary>The part of <see cref="Tick(long)"/> for one directory. Each may have a loop of its own.</summary>
    internal void Tick(LogDirectory directory) => Tick(directory, _context.Now, _context.Uptime);

    /// <summary>The rest of <see cref="Tick(long)"/>: finds disks that hang, and releases those that have failed.</summary>
    internal void WatchDisks()
    {
        _context.Watch.Probe();
        ReleaseFailed(_context.Background);
    }

    /// <summary>
    /// Compacts the log that needs it most, which takes longer for a larger log. Returns false if no log needs compaction or none can be compacted at the
    /// moment. The progress is in the checkpoints by then. Several threads may call this: each gets a different log.
    /// </summary>
    public bool CompactNext(CompactionOptions options, CancellationToken cancellation = default) =>
        _compactions.CompactNext(options, cancellation);

    public void CheckpointRecoveryPoints() => Checkpoints.Write(LogDirectory.RecoveryPointFile);

    public void CheckpointLogStartOffsets() => Checkpoints.Write(LogDirectory.LogStartOffsetFile);

    /// <summary>Writes the high watermarks that the broker has set on its logs (<c>replica.high.watermark.checkpoint.interval.ms</c>).</summary>
    public void CheckpointHighWatermarks() => Array.ForEach(_directories, CheckpointHighWatermarks);

    internal void CheckpointHighWatermarks(LogDirectory directory)
    {
        using InUseRetry.Scope scope = InUseRetry.Within(_stopped ? InUseRetry.MaxWait : InUseRetry.Brief);
        Checkpoints.Write(directory, LogDirectory.HighWatermarkFile);
    }

    /// <summary>
    /// Flushes and closes every log and writes the checkpoints. Each directory in which all of that succeeded gets a clean-shutdown marker.
    /// </summary>
    public void Shutdown(long brokerEpoch)
    {
        if (_stopped)
        {
            return;
        }

        _stopped = true;
        Array.ForEach(_directories, directory => Checkpoints.ClearVoids(directory, Timeout.InfiniteTimeSpan));
        CheckpointHighWatermarks();
        CheckpointLogStartOffsets();
        _context.Threads.ForEach(AllLogs.GroupBy(DirectoryOf), _directories.Length, Close);
        CheckpointRecoveryPoints();
        Absent.Clear();

        foreach (LogDirectory directory in _directories.Where(static directory => directory.IsOnline))
        {
            // Apache Kafka knows no marker of a deferred removal.
            Removals.Close(directory);
            Guarded(directory, () => Removals.Retry(directory));
            Guarded(directory, () =>
            {
                directory.Journal.Delete();
                directory.LowerGuard();
            });
            if (directory.IsOnline)
            {
                Guarded(directory, () => directory.WriteCleanShutdown(brokerEpoch));
            }
        }

        Ends.Delete();

        // Done last, because it only saves time, and must not take the space that the marker needs.
        Checkpoints.Write(LogDirectory.CheckedEpochsFile);
        Dispose();
    }

    /// <summary>Releases files and locks without writing anything, as a crash would. Does nothing after <see cref="Shutdown"/>.</summary>
    public void Dispose()
    {
        _stopped = true;
        foreach (PartitionLog log in AllLogs)
        {
            log.CloseHandles();
        }

        ReleaseFailed(static work => work());
        _logs.Clear();
        Ends.Dispose();
        Array.ForEach(_directories, Release);
    }

    /// <summary>The logs are not copied, because the timed work of one that is created meanwhile would be overlooked.</summary>
    private void Tick(LogDirectory directory, long now, long uptime) =>
        _upkeep[Array.IndexOf(_directories, directory)].Run(Moving.IsEmpty ? CurrentLogs : CurrentLogs.Concat(Moving.All), now, uptime);

    private void Close(IGrouping<LogDirectory, PartitionLog> logs)
    {
        int failed = 0;
        _context.Threads.ForEach(logs, _context.MaxSyncsAtOnce, log =>
        {
            if (log.Close() != ErrorCode.None)
            {
                Interlocked.Increment(ref failed);
            }
        });
        if (failed > 0)
        {
            logs.Key.GoOffline();
        }
    }

    private void OnTimedWork() => Array.ForEach(_upkeep, static upkeep => upkeep.OnTimedWork());

    private void Release(LogDirectory directory)
    {
        Removals.Close(directory);
        _deleted.Close(directory.DirectoryPath);
        directory.Leave();
    }

    private PartitionLog CreateAnywhere(TopicPartition partition, Guid topicId, LogConfig config)
    {
        // Cordoned directories are used only if there are no others.
        LogDirectory[] candidates = _directories.Where(static directory => directory.IsOnline).OrderBy(static directory => directory.LogCount)
            .GroupBy(static directory => directory.IsCordoned).MinBy(static group => group.Key)?.ToArray() ?? [];
        foreach (LogDirectory directory in candidates)
        {
            try
            {
                return Create(partition, topicId, config, directory);
            }
            catch (IOException exception) when (exception.IsDiskFull() && directory != candidates[^1])
            {
                if (_context.Disk.DirectoryExists(Path.Combine(directory.DirectoryPath, partition.ToString())))
                {
                    // A start refuses a partition that is in two log directories.
                    throw;
                }

                StorageLog.DiskFull(_context.Logger, directory.DirectoryPath, exception.Message);
            }
        }

        throw new IOException("No log directory is online.");
    }

    private PartitionLog Create(TopicPartition partition, Guid topicId, LogConfig config, LogDirectory directory)
    {
        ClaimName(partition, topicId, directory);
        string path = Path.Combine(directory.DirectoryPath, partition.ToString());
        bool isNew = !_context.Disk.DirectoryExists(path);
        PartitionLog? log = null;
        try
        {
            log = PartitionLog.Open(new PartitionLogOptions
            {
                TopicPartition = partition,
                Directory = path,
                Context = _context,
                Config = config,
                HadCleanShutdown = true,
                Home = directory,
                TopicId = topicId,
            });
            log.AssignTopicId(topicId);
        }
        catch (IOException exception) when (exception.IsTransient() && isNew)
        {
            // The next attempt may choose another log directory.
            log?.CloseHandles();
            if (_context.Disk.DirectoryExists(path))
            {
                _context.Disk.DeleteDirectory(path);
                Removals.OnGone(directory, partition);
            }

            throw;
        }

        Moving.Unreported.Forget(partition);
        _wentOffline.TryRemove(partition, out _);
        directory.CountLogs(1);
        _logs[partition] = log;
        Ends.Track(log);
        OnTimedWork();
        return log;
    }

    /// <summary>
    /// Gives a log its topic id if it has none, because it predates topic ids or lost its id in a power loss. A full disk is only logged, because the log can
    /// be read meanwhile.
    /// </summary>
    private void AssignTopicId(PartitionLog log, Guid topicId)
    {
        try
        {
            log.AssignTopicId(topicId);
        }
        catch (IOException exception) when (exception.IsTransient())
        {
            StorageLog.NoTopicId(_context.Logger, log.TopicPartition.ToString(), exception.Message);
        }
    }

    private ErrorCode TakeAway(TopicPartition partition, string suffix, out string? renamed)
    {
        renamed = null;
        lock (_creation)
        {
            Moving.Abandon(partition);
            Moving.Unreported.Forget(partition);
            _wentOffline.TryRemove(partition, out _);
            if (!_logs.TryRemove(partition, out PartitionLog? log))
            {
                return ErrorCode.UnknownTopicOrPartition;
            }

            LogDirectory directory = DirectoryOf(log);
            directory.CountLogs(-1);
            Ends.Forget(log);
            try
            {
                renamed = Removals.Remove(log, directory, suffix);
                return ErrorCode.None;
            }
            catch (IOException exception)
            {
                OnFailure(directory.DirectoryPath, exception);
                return ErrorCode.KafkaStorageError;
            }
        }
    }

    /// <summary>Must be called, under the creation lock, before a directory is given a partition's name.</summary>
    /// <exception cref="IOException">The name is taken or reserved, or the disk failed.</exception>
    internal void ClaimName(TopicPartition partition, Guid topicId, LogDirectory directory)
    {
        Removals.Vacate(directory, partition);
        if (DirectoryNames.WhyUnusable(_context.Disk, directory, partition, topicId) is { } reason)
        {
            throw new IOException($"{partition} cannot be stored in {directory.DirectoryPath}: {reason}");
        }

        foreach (LogDirectory other in _directories.Where(other => other != directory && other.IsOnline && Removals.IsUnsynced(other, partition)))
        {
            try
            {
                // Otherwise a power loss could bring back the earlier log there, and a start refuses to choose between the two.
                other.SyncBriefly(other.Syncer.SyncNames);
            }
            catch (IOException exception) when (!exception.IsTransient())
            {
                OnFailure(other.DirectoryPath, exception);
            }
        }
    }

    internal void Guarded(LogDirectory directory, Action action)
    {
        try
        {
            action();
        }
        catch (IOException exception) when (exception.IsDiskFull())
        {
            StorageLog.DiskFull(_context.Logger, directory.DirectoryPath, exception.Message);
        }
        catch (FileInUseException exception)
        {
            StorageLog.InUse(_context.Logger, directory.DirectoryPath, exception.Message);
        }
        catch (IOException exception) when (exception.IsOutOfFiles())
        {
            StorageLog.OutOfFiles(_context.Logger, directory.DirectoryPath, exception.Message);
        }
        catch (IOException exception)
        {
            OnFailure(directory.DirectoryPath, exception);
        }
    }

    /// <summary>For work that is repeated, as after a full disk. A stop waits for the disk instead.</summary>
    internal void GuardedUnlessStalled(LogDirectory directory, Action action)
    {
        if (_stopped || !_context.Watch.Of(directory.DirectoryPath).IsStalled)
        {
            Guarded(directory, action);
        }
    }

    internal void OnFailure(string path, IOException exception)
    {
        LogDirectory? directory = Array.Find(_directories, candidate => candidate.DirectoryPath == path);
        if (directory?.GoOffline() != true)
        {
            return;
        }

        Ends.Void();
        StorageLog.DirectoryFailed(_context.Logger, exception, path, "all its partitions");
        foreach ((TopicPartition partition, PartitionLog log) in _logs)
        {
            if (Path.GetDirectoryName(log.DirectoryPath) == path)
            {
                TakeOffline(log);
                _wentOffline[partition] = log.TopicId;
                _logs.TryRemove(partition, out _);
            }
        }

        Moving.OnFailure(path);
        Namesakes.OnFailure(path);
        _releases.Enqueue(() => Release(directory));
        _options.OnDirectoryFailure(directory);
        _options.Context.OnDirectoryFailure(path, exception);
    }

    /// <summary>Takes a directory offline. Its files are closed later, because the thread that notices a failure may hold the lock of a log.</summary>
    internal void TakeOffline(PartitionLog log)
    {
        log.GoOffline();
        _releases.Enqueue(log.CloseHandles);
    }

    /// <summary>Closes the files in failed directories, so that their disks can be unmounted. That may hang for as long as such a disk does.</summary>
    private void ReleaseFailed(Action<Action> run)
    {
        List<Action> releases = [];
        while (_releases.TryDequeue(out Action? release))
        {
            releases.Add(release);
        }

        if (releases.Count > 0)
        {
            run(() => releases.ForEach(release => _context.Try("Closing the files of a failed log directory", release)));
        }
    }
}
