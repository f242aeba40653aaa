using System.Collections.Concurrent;
using Barnabas.Protocol.Errors;
using Barnabas.Storage.Context;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Loading;
using Barnabas.Storage.Records;

namespace Barnabas.Storage.Management.Moving;

/// <summary>
/// The future logs: copies of logs that are being moved to another log directory (KIP-113). The copy is in <c>topic-partition.id-future</c>. When it is
/// complete, the original is renamed to <c>topic-partition.id-delete</c>, with the same id, and then the copy gets the name of the partition. If the broker
/// dies between the two renames, the next start recognizes this by the id, and completes the second. Owned by the <see cref="LogManager"/>, whose lock it
/// shares. Thread-safe.
/// </summary>
internal sealed class MovingLogs(LogManager manager, ConcurrentDictionary<TopicPartition, PartitionLog> logs, Lock creation, DeletedLogs deleted, StorageContext context)
{
    private const int ChunkBytes = 1 << 20;

    /// <summary>Clients may name partitions that will never exist.</summary>
    private const int MaxPreferences = 10_000;

    private readonly ConcurrentDictionary<TopicPartition, LogDirectory> _preferred = [];
    private readonly ConcurrentDictionary<TopicPartition, PartitionLog> _copies = [];
    private readonly MoveGuards _guards = new(manager, context);

    /// <summary>The moves between their first rename and their end. Guarded by the creation lock.</summary>
    private readonly HashSet<TopicPartition> _decided = [];

    public UnreportedMoves Unreported { get; } = new(manager, context.Disk);

    public KeptOriginals Kept { get; } = new(manager, deleted, context.Disk);

    public bool IsEmpty => _copies.IsEmpty;

    public ICollection<PartitionLog> All => _copies.Values;

    /// <summary>Whether the name of a partition is short enough for a copy of its log.</summary>
    public static bool CanMove(TopicPartition partition) => PartitionDirectoryName.Fits(partition);

    public PartitionLog? Find(TopicPartition partition) => _copies.GetValueOrDefault(partition);

    /// <summary>Gives copies that were complete when the broker died their final name. Call it before the logs are loaded.</summary>
    public void FinishInterrupted()
    {
        Dictionary<LogDirectory, string[]> names = [];
        foreach (LogDirectory directory in manager.Directories.Where(static directory => directory.IsOnline))
        {
            manager.Guarded(directory, () => names[directory] = context.Disk.Directories(directory.DirectoryPath));
        }

        foreach ((LogDirectory directory, string[] children) in names)
        {
            foreach (string copy in children.Where(name => name.EndsWith(PartitionDirectoryName.Future, StringComparison.Ordinal)))
            {
                string original = copy[..^PartitionDirectoryName.Future.Length] + PartitionDirectoryName.Deleted;
                if (names.Keys.FirstOrDefault(other => names[other].Contains(original)) is { } source
                    && PartitionDirectoryName.TryParse(copy, PartitionDirectoryName.Future, out TopicPartition partition))
                {
                    // The broker may have died before it synced the original's rename, which a power loss would then undo.
                    manager.Guarded(source, () => source.Syncer.SyncDirectory(source.DirectoryPath));
                    manager.Guarded(directory, () =>
                    {
                        context.Disk.MoveDirectory(Path.Combine(directory.DirectoryPath, copy), Path.Combine(directory.DirectoryPath, partition.ToString()));
                        directory.Syncer.SyncDirectory(directory.DirectoryPath);
                    });
                }
            }

            _guards.RemoveLeftovers(directory, children);
        }
    }

    /// <summary>Makes this the preferred directory for a partition's log, unless the metadata names another one when the log is created.</summary>
    public void Prefer(TopicPartition partition, LogDirectory directory)
    {
        if (_preferred.Count < MaxPreferences || _preferred.ContainsKey(partition))
        {
            _preferred[partition] = directory;
        }
    }

    /// <summary>Returns the preferred directory, and forgets it.</summary>
    public LogDirectory? TakePreference(TopicPartition partition) =>
        _preferred.TryRemove(partition, out LogDirectory? directory) && directory is { IsOnline: true, IsCordoned: false } ? directory : null;

    /// <summary>Registers a copy that was not complete when the broker stopped. Returns false if there is another one.</summary>
    public bool TryAdd(PartitionLog copy) => _copies.TryAdd(copy.TopicPartition, copy);

    /// <summary>Called when a log directory has failed. Moves to it are abandoned; a copy from it stays, in case the directory comes back.</summary>
    public void OnFailure(string path)
    {
        foreach ((TopicPartition partition, PartitionLog copy) in _copies)
        {
            if (Path.GetDirectoryName(copy.DirectoryPath) == path)
            {
                manager.TakeOffline(copy);
                _copies.TryRemove(partition, out _);
            }
        }
    }

    /// <summary>Starts or resumes moving a log to another directory. The caller has cancelled any move to a different one.</summary>
    /// <exception cref="IOException">The disk failed or is full, or another topic has the name there.</exception>
    public PartitionLog Begin(PartitionLog original, LogDirectory target)
    {
        lock (creation)
        {
            if (_copies.TryGetValue(original.TopicPartition, out PartitionLog? copy))
            {
                return copy;
            }

            manager.ClaimName(original.TopicPartition, original.TopicId, target);
            copy = PartitionLog.Open(new PartitionLogOptions
            {
                TopicPartition = original.TopicPartition,
                Directory = Path.Combine(target.DirectoryPath, PartitionDirectoryName.Of(original.TopicPartition, context.NewId(), PartitionDirectoryName.Future)),
                Context = context,
                Config = original.Config,
                HadCleanShutdown = true,
                Home = target,
                TopicId = original.TopicId,
            });
            copy.NotedHome.Renew();
            target.CountLogs(1);
            _copies[copy.TopicPartition] = copy;
            return copy;
        }
    }

    /// <summary>Cancels a move, and deletes the copy. Returns false if it is too late, because the original has been renamed.</summary>
    public bool Cancel(TopicPartition partition)
    {
        lock (creation)
        {
            if (_decided.Contains(partition))
            {
                return false;
            }

            Abandon(partition);
            return true;
        }
    }

    /// <summary>Deletes the copy of a log that is removed itself.</summary>
    public void Abandon(TopicPartition partition)
    {
        lock (creation)
        {
            if (!_copies.TryRemove(partition, out PartitionLog? copy))
            {
                return;
            }

            LogDirectory directory = manager.DirectoryOf(copy);
            directory.CountLogs(-1);
            manager.Guarded(directory, () => manager.Removals.Remove(copy, directory, PartitionDirectoryName.Deleted));
        }
    }

    /// <summary>Makes a copy the log of its partition, because the metadata says so and the original is gone with its directory.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    public PartitionLog? Adopt(TopicPartition partition, Guid topicId, LogDirectory? directory)
    {
        if (Find(partition) is not { } copy || copy.TopicId != topicId || manager.DirectoryOf(copy) != directory)
        {
            return null;
        }

        manager.ClaimName(partition, topicId, directory);

        // The rename waits for any sync of the copy.
        directory.SyncBriefly(() => copy.Flush());
        copy.MoveTo(Path.Combine(directory.DirectoryPath, partition.ToString()));
        _copies.TryRemove(partition, out _);
        return logs[partition] = copy;
    }

    /// <summary>
    /// Copies the last records while appends wait, and replaces the original with the copy. If the copy is too far behind, nothing happens: copy more, and try
    /// again. <paramref name="onReplaced"/> is called once the copy is the partition's log, before appends resume.
    /// </summary>
    /// <returns>Whether the copy has taken over, or why that is not possible.</returns>
    /// <exception cref="IOException">A file is in use, a disk is full, or another topic has taken the name in the copy's log directory. Nothing has changed.</exception>
    public (ErrorCode Error, bool IsDone) TryFinish(PartitionLog original, PartitionLog copy, Action onReplaced) => original.Relocation.WhileMoving(() =>
    {
        if (!TryWhileCurrent(original, copy, () => manager.ClaimName(copy.TopicPartition, copy.TopicId, manager.DirectoryOf(copy))))
        {
            return (ErrorCode.UnknownTopicOrPartition, false);
        }

        ErrorCode error = CopyRest(original, copy, out bool isEqual);
        if (!isEqual || original.Salvage.AwaitsSegments)
        {
            return (error, false);
        }

        try
        {
            error = _guards.During(
                manager.DirectoryOf(original),
                manager.DirectoryOf(copy),
                () => copy.Relocation.WhileMoving(() => TakeOver(original, copy, onReplaced)));
            return (error, error == ErrorCode.None);
        }
        finally
        {
            lock (creation)
            {
                _decided.Remove(copy.TopicPartition);
            }
        }
    });

    private static ErrorCode CopyRest(PartitionLog original, PartitionLog copy, out bool isEqual)
    {
        isEqual = false;
        for (int left = ChunkBytes; left > 0;)
        {
            (ErrorCode failed, int bytes) = LogCopy.Next(original, copy, ChunkBytes);
            if (failed != ErrorCode.None)
            {
                return failed;
            }

            if (bytes == 0)
            {
                ErrorCode error = copy.Relocation.ExtendTo(original.LogEndOffset);
                error = error != ErrorCode.None ? error : copy.Damage.TakeHolesOf(original.Damage);
                if (error == ErrorCode.None)
                {
                    original.Relocation.PassStateTo(copy.Relocation);
                    error = copy.Flush();
                }

                isEqual = error == ErrorCode.None;
                return error;
            }

            left -= bytes;
        }

        return ErrorCode.None;
    }

    /// <summary>Runs a step that must not sync under the creation lock, unless the log or its copy has been removed meanwhile.</summary>
    private bool TryWhileCurrent(PartitionLog original, PartitionLog copy, Action step)
    {
        lock (creation)
        {
            if (logs.GetValueOrDefault(original.TopicPartition) != original || Find(original.TopicPartition) != copy)
            {
                return false;
            }

            step();
            return true;
        }
    }

    /// <summary>Renames both directories. From the first rename on, a start after a crash uses the copy.</summary>
    private ErrorCode TakeOver(PartitionLog original, PartitionLog copy, Action onReplaced)
    {
        LogDirectory source = manager.DirectoryOf(original);
        LogDirectory target = manager.DirectoryOf(copy);
        TopicPartition partition = copy.TopicPartition;
        string path = original.DirectoryPath;
        WriteCheckpoints(copy, target);
        if (!TryMark(original, copy))
        {
            Unreported.OnPresent(partition, source);
            return source.IsOnline && target.IsOnline ? ErrorCode.UnknownTopicOrPartition : ErrorCode.KafkaStorageError;
        }

        string deletedPath = DeletedPathOf(original, copy);
        try
        {
            if (!TryWhileCurrent(original, copy, Decide))
            {
                Unreported.OnPresent(partition, source);
                return source.IsOnline ? ErrorCode.UnknownTopicOrPartition : ErrorCode.KafkaStorageError;
            }

            source.Syncer.SyncNames();
        }
        catch (IOException failure) when (failure.IsTransient() && original.DirectoryPath == path)
        {
            Unreported.OnPresent(partition, source);
            throw;
        }
        catch (IOException failure)
        {
            manager.OnFailure(source.DirectoryPath, failure);
            return ErrorCode.KafkaStorageError;
        }

        ErrorCode error = Promote(original, copy, () => MoveBack(original, source, path));
        if (error == ErrorCode.None && !TryWhileCurrent(original, copy, Replace))
        {
            TakeOffline(original);
            error = ErrorCode.UnknownTopicOrPartition;
        }

        if (error == ErrorCode.None)
        {
            Unreported.OnPresent(partition, target);
        }

        return error;

        void Decide()
        {
            original.Relocation.MoveTo(deletedPath, InUseRetry.Brief);
            _decided.Add(partition);
        }

        void Replace()
        {
            logs[partition] = copy;
            manager.Ends.Track(copy);
            original.Relocation.Retire(copy.Relocation, onReplaced);
            _copies.TryRemove(partition, out _);
            source.CountLogs(-1);
            deleted.Add(deletedPath, context.UptimeAfter(original.Config.FileDeleteDelayMs), original);
        }
    }

    /// <summary>Records the move for a start without the target. A full source does not stop the move, which may be meant to free it.</summary>
    /// <exception cref="IOException">The copy cannot be renamed now.</exception>
    private bool TryMark(PartitionLog original, PartitionLog copy)
    {
        LogDirectory source = manager.DirectoryOf(original);
        LogDirectory target = manager.DirectoryOf(copy);
        if (target.Meta?.DirectoryId is not { } targetId)
        {
            return true;
        }

        bool hasFile = false;
        manager.Guarded(source, () => hasFile = Unreported.TryAdd(copy.TopicPartition, source, targetId));
        if (!hasFile && TryNameAfter(targetId, original, copy))
        {
            Unreported.AddNamed(copy.TopicPartition, source, targetId, DeletedPathOf(original, copy));
            return true;
        }

        return hasFile;
    }

    /// <summary>The original takes the id of the copy, so the copy's new name has to be durable first.</summary>
    private bool TryNameAfter(Guid targetId, PartitionLog original, PartitionLog copy)
    {
        LogDirectory target = manager.DirectoryOf(copy);
        try
        {
            bool isNamed = MoveNames.Parse(Path.GetFileName(copy.DirectoryPath), PartitionDirectoryName.Future)?.Target == targetId
                || TryWhileCurrent(original, copy, Rename);
            target.Syncer.SyncDirectory(target.DirectoryPath);
            return isNamed;
        }
        catch (IOException failure) when (!failure.IsTransient())
        {
            manager.OnFailure(target.DirectoryPath, failure);
            return false;
        }

        void Rename() => copy.MoveTo(Path.Combine(target.DirectoryPath, MoveNames.OfCopy(copy.TopicPartition, targetId, context.NewId())));
    }

    private string DeletedPathOf(PartitionLog original, PartitionLog copy) => Path.Combine(
        manager.DirectoryOf(original).DirectoryPath,
        Path.GetFileName(copy.DirectoryPath)[..^PartitionDirectoryName.Future.Length] + PartitionDirectoryName.Deleted);

    /// <summary>The source's entries do not count for the copy.</summary>
    private void WriteCheckpoints(PartitionLog copy, LogDirectory target)
    {
        manager.CheckpointHighWatermarks(target);
        if (copy.LogStartOffset != copy.FirstSegmentBaseOffset)
        {
            manager.Checkpoints.Write(target, LogDirectory.LogStartOffsetFile);
        }
    }

    /// <summary>Gives the copy the partition's name. The original returns only if that rename has not succeeded.</summary>
    private ErrorCode Promote(PartitionLog original, PartitionLog copy, Action moveBack)
    {
        LogDirectory target = manager.DirectoryOf(copy);
        bool isRenamed = false;
        try
        {
            isRenamed = TryWhileCurrent(original, copy, () => copy.MoveTo(Path.Combine(target.DirectoryPath, copy.TopicPartition.ToString())));
            if (isRenamed)
            {
                // Not earlier: a rename that fails may still reach the disk, and the original then goes on in the same epoch.
                copy.NotedHome.NoteMove();
                target.Syncer.SyncNames();
                return ErrorCode.None;
            }

            moveBack();
            return ErrorCode.UnknownTopicOrPartition;
        }
        catch (IOException failure) when (failure.IsTransient() && !isRenamed)
        {
            moveBack();
            throw;
        }
        catch (IOException failure)
        {
            if (!isRenamed)
            {
                moveBack();
            }
            else
            {
                TakeOffline(original);
            }

            manager.OnFailure(target.DirectoryPath, failure);
            return ErrorCode.KafkaStorageError;
        }
    }

    /// <summary>For an original whose copy has the partition's name on a disk that has failed. The next start uses that copy.</summary>
    private void TakeOffline(PartitionLog original)
    {
        if (logs.TryRemove(KeyValuePair.Create(original.TopicPartition, original)))
        {
            Unreported.OnStranded(original.TopicPartition);
            manager.DirectoryOf(original).CountLogs(-1);
            manager.TakeOffline(original);
        }
    }

    private void MoveBack(PartitionLog original, LogDirectory source, string path)
    {
        try
        {
            lock (creation)
            {
                if (logs.GetValueOrDefault(original.TopicPartition) != original)
                {
                    return;
                }

                original.MoveTo(path);
            }

            source.Syncer.SyncNames();
            Unreported.OnPresent(original.TopicPartition, source);
        }
        catch (IOException failure)
        {
            // Even if the failure is transient: the next start would use the copy, so the original must not accept any more records.
            manager.OnFailure(source.DirectoryPath, failure);
        }
    }
}
