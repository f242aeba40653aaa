using Barnabas.Broker.Partitions;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Wire;
using Barnabas.Storage;
using Barnabas.Storage.Context;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Loading;
using Barnabas.Storage.Management;
using Barnabas.Storage.Records;
using Barnabas.Storage.Segments;

namespace Barnabas.Broker.Replication;

/// <summary>Sets aside the logs that this broker must not use, and knows those of earlier runs. It never deletes a stray. Owned by the metadata loop.</summary>
internal sealed class StrayLogs(ReplicationContext context, LogManager logs, IDisk disk, RetainedLogs? retained)
{
    /// <summary>The paths by the part of their name that tells the partition.</summary>
    private readonly Dictionary<string, HashSet<string>> _paths = [];

    /// <summary>The replicas that may get a log beside their strays. A full disk can delay that log until the leader is lost.</summary>
    private readonly HashSet<(Guid TopicId, int Partition)> _admitted = [];

    /// <summary>An empty log must not stand in for records that were set aside, unless a leader will refill it or an unclean election has given them up.</summary>
    /// <exception cref="IOException">The replica must not get a new log.</exception>
    public void RequireNone(LocalReplicaChanges.ChangedReplica replica)
    {
        var id = new TopicPartition(replica.Topic, replica.Partition);

        // A replica that a move has just added must not wait for a leader, because the election waits for that replica's log.
        bool isJustAdded = replica.Old is { } before && !before.Replicas.Contains(context.BrokerId);
        bool isRefilled = (replica.New.Leader >= 0 || isJustAdded) && !DoubledLogs.IsReliedOn(replica.New, context.BrokerId);

        // An only replica is elected that way after every unclean stop, without anybody's decision.
        bool isGivenUp = replica.New.Replicas.Length > 1
            && replica.New.Leader == context.BrokerId
            && replica.New.LeaderRecoveryState == PartitionRegistration.Recovering;
        if (!isRefilled && !isGivenUp && !_admitted.Contains((replica.TopicId, replica.Partition)) && WithRecordsOf(id, replica.TopicId) is [_, ..] paths)
        {
            throw new IOException(
                $"Records of {id} were set aside in {string.Join(" and ", paths)}. Stop the broker, and rename the current log to {id}. To start the "
                + "partition empty instead, move what was set aside out of the log directories.");
        }

        if (_paths.ContainsKey(KeyOf(id)))
        {
            _admitted.Add((replica.TopicId, replica.Partition));
        }
    }

    /// <summary>Called when a replica has got its log or is removed. A later log needs a new decision.</summary>
    public void EndAdmission(Guid topicId, int partition) => _admitted.Remove((topicId, partition));

    /// <summary>
    /// Sets aside logs on disk that do not belong on this broker, because their topic was deleted or moved away while the broker was down. Otherwise a new
    /// topic of the same name would find them. A log without a topic id (after a crash right after its creation) belongs to the topic of its name.
    /// </summary>
    /// <param name="topics">The first metadata.</param>
    /// <param name="verified">Earlier metadata that it continues. Only a replica that was assigned there expires.</param>
    public void SetAsideAll(TopicsImage topics, TopicsImage verified)
    {
        foreach (var id in logs.Moving.Unreported.Partitions.Where(id => topics.Partition(id.Topic, id.Partition)?.Replicas.Contains(context.BrokerId) != true))
        {
            logs.Moving.Unreported.Forget(id);
        }

        Load();
        ResolveNamesakes(topics);
        foreach (var log in logs.Logs.OrderBy(static log => log.DirectoryPath, StringComparer.Ordinal).ToArray())
        {
            var (topic, index) = (log.TopicPartition.Topic, log.TopicPartition.Partition);
            var assigned = log.TopicId == Guid.Empty ? topics.Partition(topic, index) : topics.Partition(log.TopicId, index);
            if (assigned?.Replicas.Contains(context.BrokerId) == true)
            {
                continue;
            }

            if (MayBeLastCopy(log, assigned))
            {
                SetAsideRemoved(log, assigned);
            }
            else if (retained is null)
            {
                bool expires = verified.Partition(log.TopicId, index)?.Replicas.Contains(context.BrokerId) == true
                    && TryMark(log, Salvage.ExpiryMarker);
                TrySetAside(log, expires: expires);
            }
            else
            {
                retained.Keep(log);
            }
        }
    }

    /// <summary>Whether a log may have committed records that the partition's leader lacks. The state is null if the partition is gone.</summary>
    public bool MayBeLastCopy(PartitionLog? log, PartitionRegistration? state) => ReasonToKeep(log, state) is not null;

    /// <summary>Sets aside a log that is no longer assigned to this broker. The state is null if the partition is gone.</summary>
    public void SetAsideRemoved(PartitionLog log, PartitionRegistration? state)
    {
        MarkIfLastCopy(log, state);
        TrySetAside(log);
    }

    public bool TrySetAside(PartitionLog log, bool isDoubled = false, bool expires = false)
    {
        bool isDone = logs.SetAside(log.TopicPartition, out string? directory) == ErrorCode.None;
        if (isDone)
        {
            OnSetAside(log, directory!, isDoubled, expires);
        }

        return isDone;
    }

    /// <summary>Removes a log that may have missed tombstones. The log is set aside if it may have committed records that the leader lacks.</summary>
    /// <exception cref="IOException">The disk failed or is full.</exception>
    public void RemoveOutdated(PartitionLog log, PartitionRegistration state)
    {
        TopicPartition id = log.TopicPartition;
        string? stray = null;
        var error = MarkIfLastCopy(log, state) ? logs.SetAside(id, out stray) : logs.Delete(id);
        if (error != ErrorCode.None)
        {
            throw new IOException($"The log of {id} may have missed tombstones, and cannot be deleted: {error}.");
        }

        context.Report(new ReplicationEvent.CopiedAnew(id, stray));
    }

    private SalvageReason? ReasonToKeep(PartitionLog? log, PartitionRegistration? state)
    {
        if (log is null || state is null || log.LogEndOffset <= log.LogStartOffset)
        {
            return null;
        }

        if (log.Damage.FillsHoleOfLeader)
        {
            return SalvageReason.Committed;
        }

        return state.Unclean.IsAfter(log.AlignedEpoch) ? SalvageReason.Unclean : null;
    }

    /// <summary>The marker comes before the rename, so that a crash in between cannot leave a stray that the status overlooks.</summary>
    private bool MarkIfLastCopy(PartitionLog log, PartitionRegistration? state)
    {
        if (ReasonToKeep(log, state) is not { } reason)
        {
            return false;
        }

        Mark(log, reason);
        return true;
    }

    private void Mark(PartitionLog log, SalvageReason reason)
    {
        TryMark(log, Salvage.MarkerOf(reason)!);
        logs.Salvages.Add(reason);
    }

    /// <summary>Returns false if the disk of the log has failed or is full, which is logged.</summary>
    private bool TryMark(PartitionLog log, string marker)
    {
        LogDirectory home = logs.DirectoryOf(log);
        bool isMarked = false;
        logs.Guarded(home, () => home.Room.WithReserve(() =>
        {
            disk.Open(Path.Combine(log.DirectoryPath, marker), create: true).Dispose();
            isMarked = true;
        }));
        return isMarked;
    }

    /// <summary>Leaves each partition that is in several log directories its current log, or none if that is not certain.</summary>
    private void ResolveNamesakes(TopicsImage topics)
    {
        HashSet<PartitionLog> outdated = [];
        List<PartitionLog> uncertain = [];
        TopicPartition[] partitions = [.. logs.Namesakes.All.Select(static log => log.TopicPartition).Distinct().OrderBy(static id => id.ToString(), StringComparer.Ordinal)];
        var sameNamed = logs.Namesakes.All.Concat(partitions.Select(logs.Get).OfType<PartitionLog>());
        foreach (var group in sameNamed.OrderBy(static log => log.DirectoryPath, StringComparer.Ordinal).GroupBy(static log => (log.TopicId, log.TopicPartition)))
        {
            PartitionLog[] copies = [.. group];
            if (copies.Length > 1 && topics.Partition(group.Key.TopicId, group.Key.TopicPartition.Partition) is { } assigned
                && assigned.Replicas.Contains(context.BrokerId))
            {
                PartitionLog? current = DoubledLogs.Choose(copies, assigned, context.BrokerId, logs);
                if (current is null)
                {
                    // Set aside last, so that a crash in between leaves the likeliest one.
                    current = DoubledLogs.Furthest(copies);
                    uncertain.Add(current);
                }

                outdated.UnionWith(copies.Except([current]));
                foreach (PartitionLog other in copies.Except([current]))
                {
                    Compare(other, current, assigned);
                }
            }
        }

        foreach (var (log, directory) in logs.Namesakes.KeepCurrent(log => topics.Find(log.TopicId) is not null && !outdated.Contains(log)))
        {
            OnSetAside(log, directory, isDoubled: outdated.Contains(log));
        }

        foreach (PartitionLog log in uncertain)
        {
            TrySetAside(log, isDoubled: true);
        }

        foreach (PartitionLog log in partitions.Select(logs.Get).OfType<PartitionLog>())
        {
            logs.Moving.Unreported.OnPresent(log.TopicPartition, logs.DirectoryOf(log));
        }
    }

    /// <summary>
    /// A leader whose disk fails under load usually has further records that nobody has acknowledged. Those cause only a
    /// warning. They may be committed all the same if other software has made an unclean election, which leaves no record.
    /// </summary>
    private void Compare(PartitionLog other, PartitionLog current, PartitionRegistration assigned)
    {
        // After an unclean election, the current log may end below the other's last record, or have deleted that offset.
        bool isGivenUp = assigned.Unclean.IsAfter(other.AlignedEpoch);
        if (LastRecord.Below(other.LogEndOffset, other) is not { } last || (isGivenUp ? last.IsIn(current) : !last.IsContradictedBy(current)))
        {
            return;
        }

        if (isGivenUp || assigned.Replicas.Length == 1 || LastRecord.Below(other.HighWatermark, other)?.IsContradictedBy(current) == true)
        {
            Mark(other, SalvageReason.Unclean);
        }
        else
        {
            context.Report(new ReplicationEvent.DoubledHasMore(other.TopicPartition, other.HighWatermark, other.LogEndOffset - 1));
        }
    }

    private void OnSetAside(PartitionLog log, string directory, bool isDoubled, bool expires = false)
    {
        Add(directory);
        context.Report(isDoubled
            ? new ReplicationEvent.Doubled(log.TopicPartition, directory)
            : new ReplicationEvent.Stray(log.TopicPartition, KafkaUuid.ToText(log.TopicId), directory, expires));
    }

    /// <summary>Lists the log directories once, so that creating a log does not have to.</summary>
    private void Load()
    {
        foreach (LogDirectory directory in logs.Directories.Where(static directory => directory.IsOnline))
        {
            logs.Guarded(directory, () =>
            {
                foreach (var stray in StrayDirectories.In(disk, directory.DirectoryPath))
                {
                    Add(stray.Path);
                }
            });
        }
    }

    private void Add(string path)
    {
        string key = KeyOf(Path.GetFileName(path));
        _paths.TryAdd(key, []);
        _paths[key].Add(path);
    }

    /// <summary>Returns the paths of those that still exist and hold records of a partition.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    /// <exception cref="InvalidDataException">The topic id of one cannot be read.</exception>
    private string[] WithRecordsOf(TopicPartition partition, Guid topicId) =>
        _paths.TryGetValue(KeyOf(partition), out var paths)
            ? [.. paths.Where(path => IsOnline(path) && (HasRecords(logs.Removals.CurrentPathOf(path), topicId) || HasRecords(path, topicId))).Order(StringComparer.Ordinal)]
            : [];

    private static string KeyOf(TopicPartition id) => KeyOf(PartitionDirectoryName.Of(id, Guid.Empty, PartitionDirectoryName.Stray));

    private static string KeyOf(string name) => name[..name.LastIndexOf('.')];

    private bool IsOnline(string path) => logs.Directories.Any(directory => directory.IsOnline && directory.DirectoryPath == Path.GetDirectoryName(path));

    private bool HasRecords(string path, Guid topicId) => disk.DirectoryExists(path)
        && PartitionMetadataFile.Read(disk, path) == topicId
        && disk.Files(path).Any(name => name.EndsWith(LogFileNames.Log, StringComparison.Ordinal) && disk.FileLength(Path.Combine(path, name)) > 0);
}
