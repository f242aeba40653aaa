using Barnabas.Broker.Configuration;
using Barnabas.Broker.Configuration.Definitions;

namespace Barnabas.Broker.Backups;

/// <summary>
/// Decides which restore points stay. Every point stays for <paramref name="HistoryMs"/>, unless it is thinned out. The last
/// point that has a deleted, excluded or lost log stays for <paramref name="DeletedMs"/>. Pure.
/// </summary>
internal sealed record PointKeeping(long HistoryMs, long DeletedMs)
{
    private const long Minute = 60_000;
    private const long Hour = 60 * Minute;
    private const long Day = 24 * Hour;
    private const int UnthinnedRounds = 60;

    /// <summary>The logs of the last point with <see cref="KeptPoint.HasOwnOffsets"/>. Without them, more points stay than must.</summary>
    public IReadOnlyList<SavedLog> Unthinned { get; init; } = [];

    /// <summary>The time between two regular rounds; 0 if it is unknown.</summary>
    public long IntervalMs { get; init; }

    public static PointKeeping Of(BrokerConfiguration settings, bool hasDefaultHistory)
    {
        long deletedMs = settings.Get(TieredStorageConfigs.RemoteStorageBackupDeletedRetentionMs);
        long historyMs = settings.Get(TieredStorageConfigs.RemoteStorageBackupHistoryMs) ?? (hasDefaultHistory ? Day : 0);
        return new PointKeeping(Math.Min(historyMs, deletedMs), deletedMs)
        {
            IntervalMs = settings.Get(TieredStorageConfigs.RemoteStorageBackupIntervalMs),
        };
    }

    /// <summary>Returns the points that stay beside the next one. If the list's latest point stays, it gets the given name.</summary>
    public List<KeptPoint> After(PointList list, RestorePoint next, bool hasLost, string name)
    {
        List<KeptPoint> points = [.. list.Kept];
        if (list.Latest.Round > 0)
        {
            Guid[] ended = [.. list.Latest.Logs.Select(static log => log.TopicId).Except(next.Logs.Select(static log => log.TopicId))];
            KeptPoint last = KeptPoint.Of(list.Latest, name, next.TakenAtMs);
            points.Add(last with { Topics = ended, PrecedesLoss = hasLost, HasOwnOffsets = HasOwnOffsets(list.Latest, next) });
        }

        // A partition is usually offline before it loses records, so the point just before the loss is not consistent.
        // Releases up to 0.9.0 gave the last consistent point a second entry for a loss or a deletion.
        if (hasLost && list.LastConsistent is { } consistent && !points.Exists(one => one.Name == consistent.Name && one.PrecedesLoss))
        {
            points[points.IndexOf(consistent)] = consistent with { PrecedesLoss = true, KeptAtMs = next.TakenAtMs };
        }

        return Remaining(points, next, next.TakenAtMs);
    }

    /// <summary>Returns the rules for the next round, once a list has replaced the one with the given point.</summary>
    public PointKeeping Following(RestorePoint replaced, PointList list) =>
        list.Kept.Any(kept => kept.Round == replaced.Round && kept.HasOwnOffsets) ? this with { Unthinned = replaced.Logs } : this;

    public List<KeptPoint> Remaining(IReadOnlyList<KeptPoint> points, RestorePoint latest, long nowMs)
    {
        KeptPoint[] whole = [.. points.Where(static point => point.IsWhole).OrderBy(static point => point.Round)];
        KeptPoint? lastUsable = LastOf(PointGrade.ConsistentExceptOffline);
        KeptPoint? lastConsistent = LastOf(PointGrade.Consistent);
        HashSet<KeptPoint> history =
        [
            .. from point in whole
               where AgeOf(point) < HistoryMs
               group point by PeriodOf(point, latest.Round, nowMs) into period
               select period.MaxBy(static point => (point.Grade, -point.Round)),
        ];
        return
        [
            .. from point in points
               let reason = ReasonFor(point)
               where reason is not null
               select point with { Reason = reason.Value, Grade = point.Grade, PrecedesLoss = point.PrecedesLoss },
        ];

        long AgeOf(KeptPoint point) => Math.Max(0, nowMs - point.KeptAtMs);

        KeptPoint? LastOf(PointGrade grade) => latest.Grade >= grade ? null : whole.LastOrDefault(point => point.Grade >= grade);

        KeptFor? ReasonFor(KeptPoint point) => AgeOf(point) switch
        {
            // A partition that stays offline must not keep the expired records of all others for ever.
            long age when point == lastConsistent && (point == lastUsable || age < Math.Max(DeletedMs, Hour)) => KeptFor.Consistency,
            long age when point is { IsWhole: true, PrecedesLoss: true } && age < DeletedMs => KeptFor.Loss,
            _ when point == lastUsable || history.Contains(point) => KeptFor.History,
            long age when point.IsWhole && (point.Topics.Count > 0 || point.HasOwnOffsets) && age < HistoryMs => KeptFor.History,
            long age when point.Topics.Count > 0 && age < DeletedMs => KeptFor.Deletion,
            _ => null,
        };
    }

    /// <summary>
    /// Whether the next point lacks offsets that were saved after the last unthinned point. All points since that one have the
    /// earlier offsets, so ordinary retention keeps hardly any further point.
    /// </summary>
    private bool HasOwnOffsets(RestorePoint point, RestorePoint next)
    {
        var starts = next.Logs.ToDictionary(static log => log.Key, static log => log.Copy.Start);
        var safeEnds = Unthinned.ToDictionary(static log => (log.Key, log.Copy.Generation), static log => log.Copy.End);
        return point.Logs.Any(log => Math.Min(starts.GetValueOrDefault(log.Key), log.Copy.End)
            > Math.Max(log.Copy.Start, safeEnds.GetValueOrDefault((log.Key, log.Copy.Generation))));
    }

    /// <summary>One point stays in each period. The periods nest, so a longer one never wants a point that was thinned out.</summary>
    private (long Length, long Index) PeriodOf(KeptPoint point, long latestRound, long nowMs)
    {
        long length = (nowMs - point.TakenAtMs) switch
        {
            < Hour => Minute,
            < 6 * Hour => 10 * Minute,
            < 7 * Day => Hour,
            _ => Day,
        };

        // Points on demand use up the unthinned rounds, which must not cost the regular points their place.
        if (IntervalMs > 0 && nowMs - point.TakenAtMs < UnthinnedRounds * IntervalMs)
        {
            length = Math.Min(length, IntervalMs);
        }

        return latestRound - point.Round <= UnthinnedRounds ? (0, point.Round) : (length, point.TakenAtMs / length);
    }
}
