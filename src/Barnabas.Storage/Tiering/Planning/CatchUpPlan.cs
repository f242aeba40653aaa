using Barnabas.Storage.Tiering.Catalog;

namespace Barnabas.Storage.Tiering.Planning;

/// <summary>
/// Decides whether a new leader continues after a remote segment. Only committed records are uploaded, so the store is
/// like one more replica. As in an election, the later epoch wins, and then the higher offset. Pure.
/// </summary>
internal static class CatchUpPlan
{
    /// <summary>Returns the segments that reach at least as far as a log, the furthest first.</summary>
    /// <param name="remote">The partition's segments.</param>
    /// <param name="own">The log's history, without epochs that have no records.</param>
    /// <param name="logStart">The log's start.</param>
    /// <param name="leaderEpoch">The epoch that the log is about to lead.</param>
    public static IEnumerable<RemoteSegment> Candidates(RemoteLog remote, EpochHistory own, long logStart, int leaderEpoch)
    {
        (int, long) reach = (own.Epochs is [.., var last] ? last.Epoch : -1, own.LogEnd);

        // If later records have expired, an earlier unclean leader has given up those that are left.
        int expired = remote.LastDeletedEpoch;
        return remote.Finished
            .Where(segment => segment.EndOffset >= logStart && segment.LastEpoch >= expired && segment.LastEpoch < leaderEpoch)
            .Where(segment => ReachOf(segment).CompareTo(reach) >= 0)
            .OrderByDescending(ReachOf);
    }

    /// <summary>Returns the start of a log that takes on the store's history. Null if that would cost it local records.</summary>
    /// <remarks>If the catalog was lost too, only <paramref name="firstListed"/> shows what has expired since the last upload.</remarks>
    public static long? LogStart(
        RemoteLog remote, EpochHistory stored, long logStart, long localStart, long logEnd, long firstListed = 0)
    {
        long start = Math.Max(logStart, stored.Start);
        long firstKept = remote.NextAvailable(start, stored) ?? start;
        long expired = Math.Max(remote.DeletedEnd(stored), firstListed);
        start = Math.Max(start, Math.Min(expired, firstKept));

        long from = Math.Max(start, localStart);
        long reached = remote.From(from, stored).Select(static range => range.End).LastOrDefault(from);
        return reached >= Math.Min(logEnd, stored.LogEnd) ? start : null;
    }

    private static (int, long) ReachOf(RemoteSegment segment) => (segment.LastEpoch, segment.EndOffset + 1);
}
