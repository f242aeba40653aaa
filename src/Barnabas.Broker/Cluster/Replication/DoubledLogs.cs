using Barnabas.Metadata.Images;
using Barnabas.Storage;
using Barnabas.Storage.Management;

namespace Barnabas.Broker.Replication;

/// <summary>
/// Chooses among logs of one partition and topic id in several log directories. They arise if a replica is created anew while the directory of its earlier log
/// is offline. Stateless.
/// </summary>
internal static class DoubledLogs
{
    /// <summary>Returns the current log, or null if that is not certain.</summary>
    public static PartitionLog? Choose(IReadOnlyList<PartitionLog> copies, PartitionRegistration assigned, int brokerId, LogManager logs)
    {
        // The metadata lags behind a finished move.
        PartitionLog? named = In(logs.Moving.Unreported.TargetOf(copies[0].TopicPartition)) ?? In(assigned.DirectoryOf(brokerId));

        // It also lags behind a new log. But a log that seems to be ahead may end in records that were never committed, so neither can be trusted then.
        bool isContradicted = named is not null && IsReliedOn(assigned, brokerId) && PositionOf(Furthest(copies)).CompareTo(PositionOf(named)) > 0;
        return isContradicted ? null : named;

        PartitionLog? In(Guid? directoryId) => copies.FirstOrDefault(log => directoryId is not null && logs.DirectoryOf(log).Meta?.DirectoryId == directoryId);
    }

    public static PartitionLog Furthest(IReadOnlyList<PartitionLog> copies) => copies.MaxBy(PositionOf)!;

    /// <summary>Whether the controller may elect the replica in the belief that it has all committed records.</summary>
    public static bool IsReliedOn(PartitionRegistration assigned, int brokerId) => assigned.Isr.Contains(brokerId)
        || assigned.EligibleLeaderReplicas.Contains(brokerId)
        || assigned.LastKnownElr.Contains(brokerId);

    private static (int Epoch, long End) PositionOf(PartitionLog log) => (log.Epochs.LatestEpoch, log.LogEndOffset);
}
