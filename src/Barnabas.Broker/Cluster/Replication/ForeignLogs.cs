using Barnabas.Broker.Checks;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Status;
using Barnabas.Storage;
using Barnabas.Storage.Segments;

namespace Barnabas.Broker.Replication;

/// <summary>
/// Decides about the logs that Apache Kafka or an earlier release has opened last, and that therefore have no notes.
/// The metadata loop restores the notes once; any thread may report.
/// </summary>
/// <param name="brokerId">This broker.</param>
/// <param name="logs">Its logs.</param>
/// <param name="homes">Knows where the metadata has them.</param>
/// <param name="hasFormatted">Whether this start has found a log directory empty.</param>
internal sealed class ForeignLogs(int brokerId, LogManager logs, ReplicaHomes homes, bool hasFormatted)
{
    private volatile PartitionLog[] _unverified = [];

    /// <summary>Call it with the first metadata, before any log is used or set aside.</summary>
    public void RestoreNotes(TopicsImage topics)
    {
        List<PartitionLog> unverified = [];

        // In a fixed order, for the simulations.
        foreach (PartitionLog log in logs.Logs.Where(static log => !log.NotedHome.IsNoted && !log.Activity.IsOverdue)
            .OrderBy(static log => log.DirectoryPath, StringComparer.Ordinal))
        {
            if (topics.Partition(log.TopicId, log.TopicPartition.Partition) is not { } state)
            {
                continue;
            }

            bool isAssigned = state.Replicas.Contains(brokerId);
            bool isCurrent = isAssigned ? !homes.IsElsewhere(log, state) : !HasMissedLastRun(log);
            if (isCurrent)
            {
                NoteIfHealed(log, state.Unclean);
            }
            else if (isAssigned && WasHereBefore(log))
            {
                if (hasFormatted || logs.Directories.Any(static directory => !directory.IsOnline))
                {
                    // The current log is probably on the disk that is missing. The note makes the replica wait for that disk.
                    log.NotedHome.Renew();
                }
                else if (homes.IsAtStake(log.TopicPartition, state))
                {
                    unverified.Add(log);
                }
            }
        }

        _unverified = [.. unverified];
    }

    public void Report(Inspection inspection)
    {
        PartitionLog[] inUse = Array.FindAll(_unverified, log => logs.Get(log.TopicPartition) == log);
        if (inUse is [])
        {
            return;
        }

        Problem problem = ProblemKind.LogsUnverified.Of(
            $"Broker {brokerId} uses logs that may be outdated, because the metadata had them in a log directory that is gone.",
            $"If you have copied that directory's files to another disk, restart broker {brokerId} to clear this warning. "
            + "Otherwise restart the broker with the missing disk mounted and in log.dirs.");
        inspection.Report(problem with
        {
            Nodes = [brokerId],
            Partitions = [.. inUse.Select(static log => new PartitionName(log.TopicPartition.Topic, log.TopicPartition.Partition))],
        });
    }

    /// <summary>A directory's checkpoint does not list a log that was moved there by hand, and a new id is newer than the checkpoint.</summary>
    private bool WasHereBefore(PartitionLog log) => log.Home is { WasInUse: true } && logs.HighWatermarks.ContainsKey(log.TopicPartition);

    private bool HasMissedLastRun(PartitionLog log) => logs.Directories.Any(other => other.PreviousBrokerEpoch > log.Home?.PreviousBrokerEpoch);

    /// <summary>A replica that is not listed has been in sync since the election, or was added later.</summary>
    private void NoteIfHealed(PartitionLog log, UncleanElection unclean)
    {
        if (unclean.IsAfter(log.AlignedEpoch) && !unclean.PassedOver.Contains(brokerId))
        {
            log.Note(NoteKind.Aligned, unclean.Epoch);
        }
    }
}
