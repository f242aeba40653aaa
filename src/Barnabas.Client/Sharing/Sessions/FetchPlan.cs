namespace Barnabas.Client.Sharing.Sessions;

/// <summary>
/// Divides the records that the application waits for among the brokers. With <see cref="ShareAcquireMode.RecordLimit"/>, all fetches in flight together ask
/// for no more than that, so a share that waits at an idle broker is missing at a busy one. Therefore no fetch waits while some broker has records, and the
/// idle ones are only probed. If there are fewer records to ask for than brokers, the brokers take short turns. Pure logic.
/// </summary>
internal static class FetchPlan
{
    /// <summary>The length of a turn, and the time between two probes.</summary>
    public const int TurnMs = 100;

    public static Dictionary<ShareSession, FetchGrant> Divide(IEnumerable<ShareSession> sessions, int wanted, ShareConsumerOptions options, long nowMs)
    {
        Dictionary<ShareSession, FetchGrant> grants = [];
        List<ShareSession> active = wanted == 0 ? [] : [.. sessions.Where(session => session.CanFetch(nowMs))];
        if (options.ShareAcquireMode == ShareAcquireMode.BatchOptimized)
        {
            active.ForEach(session => grants[session] = new(wanted, options.FetchMaxWaitMs));
            return grants;
        }

        bool isFlowing = active.Count > 1 && active.Exists(static session => session.HadRecords);
        int waitMs = isFlowing ? 0 : wanted >= active.Count ? options.FetchMaxWaitMs : Math.Min(options.FetchMaxWaitMs, TurnMs);
        int free = wanted - sessions.Sum(session => session.AskedFor(nowMs));
        ShareSession[] takers =
        [
            .. active.Where(session => !session.IsBusy(nowMs) && (!isFlowing || session.HadRecords || session.LastFetchMs <= nowMs - TurnMs))
                .OrderBy(static session => session.LastFetchMs),
        ];
        for (int index = 0; index < takers.Length && free > 0; index++)
        {
            int share = ((free - 1) / (takers.Length - index)) + 1;
            grants[takers[index]] = new(share, waitMs);
            free -= share;
        }

        return grants;
    }
}
