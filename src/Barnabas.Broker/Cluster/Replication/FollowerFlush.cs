using Barnabas.Broker.Partitions;

namespace Barnabas.Broker.Replication;

/// <summary>Decides when a follower flushes a log, and what it may tell its leader meanwhile. Never waits. Stateless.</summary>
internal static class FollowerFlush
{
    /// <summary>Starts a flush in the background if one is due and none is running. Returns whether one is due.</summary>
    public static bool StartIfDue(Partition partition, FollowedPartition followed)
    {
        bool isDue = IsDue(partition, followed);
        if (isDue && followed.Flush.IsCompleted)
        {
            followed.Flush = partition.AsFollower.FlushAsync();
        }

        return isDue;
    }

    /// <summary>
    /// Starts a flush of newly appended records beside any earlier one, and lets the next fetch continue after them.
    /// Returns false if no flush is due, if the flush has to finish a cut, or if no commit waits for this replica.
    /// </summary>
    public static bool TryStartAhead(Partition partition, FollowedPartition followed, FetchRuns runs)
    {
        if (!IsDue(partition, followed) || partition.Log.Flusher.HasUnfinishedCut || !partition.AsFollower.IsAwaited)
        {
            return false;
        }

        FetchRun run = followed.Run is { IsIntact: true } running ? running : runs.Begin(partition);
        run.End = partition.Log.LogEndOffset;
        followed.Run = run;
        followed.Flush = partition.AsFollower.FlushAsync();
        return true;
    }

    /// <summary>
    /// Prepares a partition for the next request. Returns true if the request has to leave the partition out, because the
    /// leader would count records as stored that are not. Called under the fetcher's lock.
    /// </summary>
    public static bool HoldsBack(Partition partition, FollowedPartition followed)
    {
        // A flush that has ended has either stored the records, or failed.
        if (followed.Run is { } run && run.End == followed.Offset && !followed.Flush.IsCompleted && run.ReadStored() is { } stored)
        {
            run.Told = stored;
            return false;
        }

        if (StartIfDue(partition, followed))
        {
            return true;
        }

        followed.Run = null;
        return false;
    }

    private static bool IsDue(Partition partition, FollowedPartition followed) =>
        partition.Log.Flusher.IsDue && followed.BehindAt != partition.Log.LogEndOffset;
}
