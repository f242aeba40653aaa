using Barnabas.Broker.Partitions;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Wire;
using Barnabas.Storage;
using Barnabas.Storage.Context;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Management;
using Barnabas.Storage.Records;

namespace Barnabas.Broker.Replication;

/// <summary>
/// Decides which log directory should have a replica's log, and whether the replica has to wait for a directory that is not
/// available. Has no state. For the metadata loop.
/// </summary>
internal sealed class ReplicaHomes(int brokerId, LogManager logs, Action<ReplicaEvent> report)
{
    private bool AreAllOnline => logs.Directories.All(static directory => directory.IsOnline);

    /// <summary>The directory that should have the log, if it is available.</summary>
    public LogDirectory? DirectoryOf(TopicPartition id, PartitionRegistration assigned) => logs.FindOnline(DirectoryIdOf(id, assigned));

    /// <summary>Whether the metadata has a replica of this broker in another directory than this log is in.</summary>
    public bool IsElsewhere(PartitionLog log, PartitionRegistration assigned) =>
        DirectoryIdOf(log.TopicPartition, assigned) is var home && IsDirectory(home) && home != log.Home?.Meta?.DirectoryId;

    /// <summary>Whether a replica could be elected while the directory that the metadata has for it is not available.</summary>
    public bool IsAtStake(TopicPartition id, PartitionRegistration assigned) =>
        DirectoryIdOf(id, assigned) is var home && IsDirectory(home) && logs.FindOnline(home) is null && MayBeElected(assigned) && !IsRefilled(assigned);

    /// <summary>Returns true, and reports why, if a replica must stay offline because its log may be on a disk that is missing.</summary>
    /// <param name="id">The partition.</param>
    /// <param name="assigned">Its state.</param>
    /// <param name="isNew">Whether this broker is known to have had no log of the replica yet.</param>
    /// <param name="isReplaced">Whether the operator has given up the missing directories.</param>
    public bool MustWait(TopicPartition id, PartitionRegistration assigned, bool isNew, bool isReplaced)
    {
        if (DirectoryOf(id, assigned) is not null)
        {
            return false;
        }

        Guid home = DirectoryIdOf(id, assigned);
        if (logs.Get(id) is not { } found)
        {
            return MustWaitWithoutLog(id, assigned, home, isNew, isReplaced);
        }

        bool isOutdated = MayBeOutdated(id, assigned);
        if (isOutdated)
        {
            report(new ReplicationEvent.AwaitsComparison(id, KafkaUuid.ToText(home), found.DirectoryPath));
        }
        else if (IsDirectory(home) && MayBeElected(assigned))
        {
            report(new ReplicationEvent.FoundElsewhere(id, KafkaUuid.ToText(home), found.DirectoryPath));
        }

        return isOutdated;
    }

    /// <summary>
    /// Whether the metadata has a log in a directory that is not available, and the log that was found instead has never
    /// been there. A log that an operator has moved, or whose directory has a new id, still names that directory.
    /// </summary>
    public bool MayBeOutdated(TopicPartition id, PartitionRegistration assigned) =>
        IsAtStake(id, assigned) && logs.Get(id) is { NotedHome.IsNoted: true } found
        && !found.NotedHome.WasIn(DirectoryIdOf(id, assigned)) && !HasLedLast(found, assigned);

    /// <summary>Updates the note of a log that is in use. A log that was moved by hand keeps its note until the metadata has the move.</summary>
    public void Note(PartitionLog log, PartitionRegistration assigned, bool isCreated)
    {
        if ((isCreated || log.Home?.Meta?.DirectoryId == assigned.DirectoryOf(brokerId)) && !log.Activity.IsOverdue)
        {
            log.NotedHome.Renew();
        }
    }

    private static bool IsDirectory(Guid id) => !KafkaUuid.IsReserved(id) && id != WithdrawnReplicas.NoLogYet;

    /// <summary>Whether the log was moved here during the last epoch that had a leader. No other log can have accepted records since.</summary>
    private static bool HasLedLast(PartitionLog log, PartitionRegistration assigned) =>
        assigned.Leader < 0 && log.NotedHome.WasMovedIn(assigned.LeaderEpoch - 1);

    /// <summary>The id of the directory that the metadata names, unless the log has moved on from there.</summary>
    private Guid DirectoryIdOf(TopicPartition id, PartitionRegistration assigned) =>
        logs.Moving.Unreported.TargetOf(id) ?? assigned.DirectoryOf(brokerId);

    /// <summary>An election without a leader also takes the log of a replica that is not in sync as all that the replica has.</summary>
    private bool MayBeElected(PartitionRegistration assigned) => assigned.Leader < 0 || DoubledLogs.IsReliedOn(assigned, brokerId);

    /// <summary>Whether the disk counts as replaced: another broker has the records, and this one copies them.</summary>
    private bool IsRefilled(PartitionRegistration assigned) => assigned.Leader >= 0 && assigned.Leader != brokerId && AreAllOnline;

    /// <summary>
    /// A disk may have failed or not be mounted. A new, empty log would look as if all records were lost, and would be in the
    /// way when the directory returns.
    /// </summary>
    private bool MustWaitWithoutLog(TopicPartition id, PartitionRegistration assigned, Guid home, bool isNew, bool isReplaced)
    {
        bool isUnknown = home == KafkaUuid.UnassignedDirectory || home == KafkaUuid.MigratingDirectory || home == WithdrawnReplicas.NoLogYet;
        if (IsRefilled(assigned) || (isUnknown && (isNew || AreAllOnline)))
        {
            return false;
        }

        if (assigned.Replicas.Length == 1 && isReplaced)
        {
            report(new ReplicationEvent.OnlyReplicaReplaced(id, KafkaUuid.ToText(home)));
            return false;
        }

        if (assigned.Replicas.Length == 1)
        {
            report(new ReplicationEvent.OnlyReplicaMissing(id, KafkaUuid.ToText(home)));
        }
        else if (AreAllOnline)
        {
            report(new ReplicationEvent.AwaitsLeader(id, KafkaUuid.ToText(home)));
        }
        else
        {
            report(new ReplicationEvent.DirectoryMissing(id, KafkaUuid.ToText(home)));
        }

        return true;
    }
}
