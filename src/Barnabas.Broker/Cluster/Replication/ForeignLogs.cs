using Barnabas.Metadata.Images;
using Barnabas.Storage;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Management;
using Barnabas.Storage.Records;
using Barnabas.Storage.Segments;

namespace Barnabas.Broker.Replication;

/// <summary>Decides about the logs that Apache Kafka or an earlier release has opened last, and that therefore have no notes. For the metadata loop.</summary>
internal sealed class ForeignLogs(int brokerId, LogManager logs, ReplicaHomes homes, IDisk disk, string? metadataDirectory)
{
    /// <summary>Call it with the first metadata, before any log is used or set aside.</summary>
    /// <exception cref="IOException">The list of unverified logs cannot be written, so those logs must not be used.</exception>
    public void Adopt(MetadataImage image)
    {
        List<(TopicPartition Id, Guid TopicId)> unverified = [];
        long? lastRun = image.Cluster.Broker(brokerId)?.PreviousEpoch;

        // In a fixed order, for the simulations.
        foreach (PartitionLog log in logs.Logs.Where(static log => !log.NotedHome.IsNoted).OrderBy(static log => log.DirectoryPath, StringComparer.Ordinal))
        {
            TopicPartition id = log.TopicPartition;
            if (image.Topics.Partition(log.TopicId, id.Partition) is not { } state)
            {
                continue;
            }

            // A removed replica has no directory in the metadata. Its log is current if its disk was in the broker's last run.
            bool isAssigned = state.Replicas.Contains(brokerId);
            if (isAssigned ? !homes.IsElsewhere(log, state) : logs.DirectoryOf(log).PreviousBrokerEpoch == lastRun)
            {
                NoteIfHealed(log, state.Unclean);
            }
            else if (isAssigned && homes.IsAtStake(id, state))
            {
                unverified.Add((id, log.TopicId));
            }
        }

        // Without a metadata log, the cluster is in ZooKeeper mode, which records no directories.
        if (unverified.Count > 0 && metadataDirectory is not null)
        {
            UnverifiedLogs.Add(disk, LogDirectory.FullPath(metadataDirectory), unverified);
        }
    }

    /// <summary>A replica that is not listed has been in sync since the election, or was added later.</summary>
    private void NoteIfHealed(PartitionLog log, UncleanElection unclean)
    {
        if (unclean.IsAfter(log.AlignedEpoch) && !unclean.PassedOver.Contains(brokerId) && !log.Activity.IsOverdue)
        {
            log.Note(NoteKind.Aligned, unclean.Epoch);
        }
    }
}
