using System.Collections.Concurrent;
using System.Collections.Immutable;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Records;

namespace Barnabas.Storage.Management;

/// <summary>
/// Logs found at startup whose partition name is taken by another log. That happens if a topic or a replica is removed and created again while a log directory
/// is offline. Only the metadata tells which log is the current one, so these stay open but unused until <see cref="KeepCurrent"/>. Thread-safe.
/// </summary>
internal sealed class Namesakes(LogManager manager, ConcurrentDictionary<TopicPartition, PartitionLog> logs, Lock creation)
{
    private ImmutableList<PartitionLog> _logs = [];

    public ImmutableList<PartitionLog> All => Volatile.Read(ref _logs);

    public bool Has(TopicPartition partition) => All.Exists(log => log.TopicPartition == partition);

    /// <summary>Returns false unless the metadata can decide between the log and all others of its name.</summary>
    public bool TryAdd(PartitionLog log)
    {
        if (!All.Where(other => other.TopicPartition == log.TopicPartition).Append(logs[log.TopicPartition])
            .All(other => CanBeToldApart(other, log) || CanBeLocated(other, log)))
        {
            return false;
        }

        ImmutableInterlocked.Update(ref _logs, all => all.Add(log));
        return true;
    }

    /// <summary>Leaves one log per partition, the current one if there is any. Returns those that it has set aside, with their new paths.</summary>
    public List<(PartitionLog Log, string Path)> KeepCurrent(Func<PartitionLog, bool> isCurrent)
    {
        List<(PartitionLog, string)> strays = [];
        lock (creation)
        {
            while (All is [var log, ..])
            {
                PartitionLog? stray = log;
                if (isCurrent(log))
                {
                    stray = logs.GetValueOrDefault(log.TopicPartition);
                    logs[log.TopicPartition] = log;
                }

                ImmutableInterlocked.Update(ref _logs, all => all.Remove(log));
                if (stray is not null)
                {
                    LogDirectory directory = manager.DirectoryOf(stray);
                    directory.CountLogs(-1);
                    manager.Guarded(directory, () => strays.Add((stray, manager.Removals.Remove(stray, directory, PartitionDirectoryName.Stray))));
                }
            }
        }

        return strays;
    }

    /// <summary>Called when a log directory has failed.</summary>
    public void OnFailure(string path)
    {
        foreach (PartitionLog log in All.Where(log => Path.GetDirectoryName(log.DirectoryPath) == path))
        {
            manager.TakeOffline(log);
            ImmutableInterlocked.Update(ref _logs, all => all.Remove(log));
        }
    }

    /// <summary>
    /// A power cut can leave a new partition directory without any file. That has nothing to lose. A log with records
    /// but no id is older than topic ids, and may belong to any topic.
    /// </summary>
    private static bool CanBeToldApart(PartitionLog one, PartitionLog other) => DirectoryNames.IsAnotherTopic(one.TopicId, other.TopicId)
        || (IsBlank(one) && (IsBlank(other) || other.TopicId != Guid.Empty))
        || (IsBlank(other) && one.TopicId != Guid.Empty);

    /// <summary>The metadata names the directory of each replica by its id. ZooKeeper does not.</summary>
    private bool CanBeLocated(PartitionLog one, PartitionLog other) => one.TopicId != Guid.Empty && one.TopicId == other.TopicId
        && manager.DirectoryOf(one).Meta is { DirectoryId: { } first, IsOfZooKeeperMode: false }
        && manager.DirectoryOf(other).Meta is { DirectoryId: { } second, IsOfZooKeeperMode: false }
        && first != second;

    private static bool IsBlank(PartitionLog log) => log.TopicId == Guid.Empty && log.LogEndOffset == 0;
}
