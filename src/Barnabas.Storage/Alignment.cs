namespace Barnabas.Storage;

/// <summary>What a replica has to do before it can copy another log. Followers and moves between directories both decide it here. Pure.</summary>
/// <param name="Step">What to do.</param>
/// <param name="Offset">Where to do it.</param>
internal readonly record struct Alignment(Alignment.Steps Step, long Offset)
{
    public enum Steps
    {
        /// <summary>Append at the end.</summary>
        Keep,

        /// <summary>Drop the records from the offset on.</summary>
        Cut,

        /// <summary>The records from the offset on have no epochs, so only their bytes tell whether the other log has them.</summary>
        Compare,

        /// <summary>Drop all records, and begin at the offset.</summary>
        Reset,
    }

    public static Alignment Decide(in Own own, in Other other)
    {
        if (other.Divergence is { } divergence)
        {
            // The logs may have diverged even earlier, among the records that the other has deleted. That is not the case if only uncommitted records differ,
            // as after an ordinary election.
            bool isUnverifiable = divergence <= other.Start && divergence > own.Start && divergence != own.Committed;
            return new(isUnverifiable ? Steps.Reset : Steps.Cut, divergence);
        }

        if (other.End < own.End)
        {
            return new(Steps.Cut, other.End.Value);
        }

        bool areAllDeleted = Math.Max(own.Start, other.Start) >= own.End;
        if (other.NextBatch is var (first, last) && first < own.End && last >= own.End)
        {
            // The replica needs the whole batch. DeleteRecords can leave the start of a log within one.
            return new(areAllDeleted ? Steps.Reset : Steps.Cut, first);
        }

        if (other.Start > own.End && other.NextBatch is null)
        {
            return new(Steps.Reset, other.Start);
        }

        long unconfirmed = Math.Max(own.Committed, own.Start);
        if (unconfirmed >= own.End)
        {
            return new(Steps.Keep, own.End);
        }

        // A log that has deleted all of these offsets cannot tell where the two diverged. The records go either way, but the sequences and open transactions
        // of those that were never committed must not remain.
        if (other.Start >= own.End && own.LastEpoch != other.Epoch)
        {
            return new(Steps.Reset, own.End);
        }

        return own.LastEpoch < 0 ? new(Steps.Compare, unconfirmed) : new(Steps.Keep, own.End);
    }

    /// <summary>Whether the other log has deleted every offset at which it could have shown that it had the replica's records.</summary>
    public static bool IsBeyondComparison(in Own own, in Other other)
    {
        long mayBeShared = Math.Min(other.Divergence ?? own.End, own.End);
        return own.Start < mayBeShared && mayBeShared <= other.Start;
    }

    /// <summary>Returns where a log and another diverge, given where an epoch that both know ends in the other.</summary>
    public static long DivergenceOf(PartitionLog log, int epoch, long otherEnd)
    {
        long ownEnd = log.OffsetForLeaderEpoch(epoch) is { Epoch: >= 0 } own ? own.EndOffset : log.LogEndOffset;
        return Math.Min(log.DroppedEnd?.From ?? ownEnd, otherEnd);
    }

    /// <summary>The replica's own log.</summary>
    /// <param name="Start">Its log start offset.</param>
    /// <param name="End">Its log end offset.</param>
    /// <param name="Committed">The records below this offset are known to be those of the other log.</param>
    /// <param name="LastEpoch">The epoch of its last record, or -1. An epoch that began without records does not count: the other log need not know it.</param>
    internal readonly record struct Own(long Start, long End, long Committed, int LastEpoch)
    {
        public static Own Of(PartitionLog log, long committed) =>
            new(log.LogStartOffset, log.LogEndOffset, committed, log.DroppedEnd?.Epoch ?? log.Epochs.EpochOf(log.LogEndOffset - 1));
    }

    /// <summary>What is known of the log that is copied.</summary>
    /// <param name="Start">Its log start offset, or -1.</param>
    /// <param name="Epoch">An epoch whose records are known to be in it.</param>
    internal readonly record struct Other(long Start, int Epoch)
    {
        public long? End { get; init; }

        /// <summary>The offset from which its epochs differ from the replica's.</summary>
        public long? Divergence { get; init; }

        /// <summary>The offsets of the batch that it has sent for the replica's end.</summary>
        public (long First, long Last)? NextBatch { get; init; }
    }
}
