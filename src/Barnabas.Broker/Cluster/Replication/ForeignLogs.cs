using Barnabas.Metadata.Images;
using Barnabas.Storage;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Segments;

namespace Barnabas.Broker.Replication;

/// <summary>Decides about the logs that Apache Kafka or an earlier release has opened last, and that therefore have no notes. For the metadata loop.</summary>
internal sealed class ForeignLogs(int brokerId, LogManager logs, ReplicaHomes homes, IDisk disk)
{
    /// <summary>Call it with the first metadata, before any log is used or set aside.</summary>
    public void Adopt(TopicsImage topics)
    {
        List<(PartitionLog Log, Guid Missing)> unverified = [];

        // In a fixed order, for the simulations.
        foreach (PartitionLog log in logs.Logs.Where(static log => !log.NotedHome.IsNoted && !log.Activity.IsOverdue)
            .OrderBy(static log => log.DirectoryPath, StringComparer.Ordinal))
        {
            TopicPartition id = log.TopicPartition;
            if (topics.Partition(log.TopicId, id.Partition) is not { } state)
            {
                continue;
            }

            // A removed replica has no directory in the metadata. Its log counts as current if all directories were stopped together.
            bool isAssigned = state.Replicas.Contains(brokerId);
            if (isAssigned ? !homes.IsElsewhere(log, state) : logs.PreviousBrokerEpoch >= 0)
            {
                NoteIfHealed(log, state.Unclean);
            }
            else if (isAssigned && homes.IsAtStake(id, state) && !WasMovedByHand(id))
            {
                unverified.Add((log, homes.DirectoryIdOf(id, state)));
            }
        }

        RemoveSettledLists();
        foreach (var together in unverified.GroupBy(one => (Home: logs.DirectoryOf(one.Log), one.Missing), static one => one.Log.TopicPartition))
        {
            var (home, missing) = together.Key;
            logs.Guarded(home, () => home.Room.WithReserve(() => UnverifiedLogs.Add(disk, home.DirectoryPath, missing, together)));
        }
    }

    /// <summary>The checkpoint of a directory lists every log that a broker has had there.</summary>
    private bool WasMovedByHand(TopicPartition id) => !logs.HighWatermarks.ContainsKey(id);

    /// <summary>A replica that is not listed has been in sync since the election, or was added later.</summary>
    private void NoteIfHealed(PartitionLog log, UncleanElection unclean)
    {
        if (unclean.IsAfter(log.AlignedEpoch) && !unclean.PassedOver.Contains(brokerId))
        {
            log.Note(NoteKind.Aligned, unclean.Epoch);
        }
    }

    /// <summary>If a missing directory is back, <see cref="StrayLogs"/> compares its logs with those that were used instead.</summary>
    private void RemoveSettledLists()
    {
        foreach (LogDirectory directory in logs.Directories.Where(static directory => directory.IsOnline && !directory.IsOverdue))
        {
            logs.Guarded(directory, () =>
            {
                foreach (var list in UnverifiedLogs.In(disk, directory.DirectoryPath).Where(list => logs.FindOnline(list.Missing) is not null))
                {
                    disk.DeleteFile(list.FilePath);
                }
            });
        }
    }
}
