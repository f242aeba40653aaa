using Barnabas.Broker.Partitions;
using Barnabas.Storage.Tiering.Catalog;

namespace Barnabas.Broker.Backups;

/// <summary>What the log of a leader held when a <see cref="LogBackup"/> was made from it. Immutable.</summary>
internal sealed record LeaderLog(EpochHistory History, int LeaderEpoch, SavedRecord? Last)
{
    /// <summary>Returns null if the role has ended, because the log may have been truncated since.</summary>
    public static LeaderLog? Of(Partition partition, PartitionRole role, long committedEnd)
    {
        var history = new EpochHistory(partition.Log.Epochs.Entries, partition.Log.LogEndOffset);
        int epoch = partition.Log.Epochs.EpochOf(committedEnd - 1);
        SavedRecord? last = epoch < 0 ? null : new SavedRecord(committedEnd - 1, epoch);
        return partition.Role == role ? new LeaderLog(history, role.LeaderEpoch, last) : null;
    }

    /// <summary>Whether an earlier backup was made from records that this log lacks, as after an unclean election.</summary>
    public bool HasLost(LogBackup saved)
    {
        if (saved.IsEmpty())
        {
            return false;
        }

        if (saved.Last is not { } last)
        {
            // Then the only sign is a leader that began with an empty log.
            return saved.WriterEpoch < LeaderEpoch && History.RangeOf(LeaderEpoch).Start == 0;
        }

        (long start, long end) = History.RangeOf(last.LeaderEpoch);
        return last.Offset >= History.Start && (last.Offset < start || last.Offset >= end);
    }
}
