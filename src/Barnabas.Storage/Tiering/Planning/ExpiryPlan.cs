using Barnabas.Storage.Tiering.Catalog;

namespace Barnabas.Storage.Tiering.Planning;

/// <summary>
/// Decides how far a leader raises the log start, and which remote segments it deletes. Only the first step gives up records:
/// the second deletes what no reader can ask for any more. Pure.
/// </summary>
internal static class ExpiryPlan
{
    /// <summary>Returns the log start that retention asks for, counting both tiers, and each record once.</summary>
    public static long NewLogStart(TieredLog log, long now)
    {
        if (log.Config.Tiering is null)
        {
            return log.LogStart;
        }

        long start = StartAfterDeleted(log);
        if (!log.Config.Expires)
        {
            return start;
        }

        long limit = log.Config.RetentionBytes;
        bool mayExceed = limit >= 0 && log.Remote.Size + log.Local.Sum(static segment => (long)segment.Size) > limit;
        long excess = mayExceed ? Pieces(log, start).Sum(static piece => piece.Bytes) - limit : -1;
        foreach (Piece piece in Pieces(log, start))
        {
            bool isOld = log.Config.RetentionMs >= 0 && piece.Timestamp < now - log.Config.RetentionMs;
            if (!piece.MayExpire || piece.End > log.ExpiryLimit || !(isOld || piece.Bytes <= excess))
            {
                break;
            }

            excess -= piece.Bytes;
            start = piece.End;
        }

        return start;
    }

    /// <summary>Returns the first offsets that neither tier has, although they were not deleted. Looks at every segment.</summary>
    public static (long From, long To)? FirstGap(TieredLog log)
    {
        long offset = StartAfterDeleted(log);
        while (offset < log.LocalStart && log.Remote.Find(offset, log.History) is { } range)
        {
            offset = range.End;
        }

        return offset < log.LocalStart ? (offset, NextAvailable(log, offset)) : null;
    }

    /// <summary>Returns the remote segments to delete.</summary>
    /// <param name="log">The log, after its start has been raised.</param>
    /// <param name="failed">Uploads of this process that nobody has recorded as finished, or ever will.</param>
    public static IEnumerable<RemoteSegment> Deletable(TieredLog log, IReadOnlySet<Guid> failed)
    {
        foreach (RemoteSegment segment in log.Remote.Unfinished)
        {
            // Another leader may have finished it, and a replica may rely on that. So others have to hold its records.
            if (segment.State == RemoteSegmentState.DeleteStarted || failed.Contains(segment.Id) || IsPassed(log, segment) || IsReplaced(log, segment))
            {
                yield return segment;
            }
        }

        foreach (RemoteSegment segment in log.Remote.Finished.TakeWhile(segment => segment.EndOffset < log.LogStart))
        {
            if (IsPassed(log, segment))
            {
                yield return segment;
            }
        }

        var outdated = log.Remote.Outdated.SkipWhile(segment => segment.EndOffset < log.LogStart);
        foreach (RemoteSegment segment in outdated.Where(segment => log.Config.Tiering is not null && IsReplaced(log, segment)))
        {
            yield return segment;
        }
    }

    /// <summary>A segment of a later epoch shows that this broker no longer leads, and that its log start says nothing about it.</summary>
    private static bool IsPassed(TieredLog log, RemoteSegment segment) =>
        segment.EndOffset < log.LogStart && segment.LastEpoch <= log.LeaderEpoch;

    private static bool IsReplaced(TieredLog log, RemoteSegment segment)
    {
        long offset = Math.Max(segment.StartOffset, log.LogStart);
        while (offset <= segment.EndOffset && log.Remote.Find(offset, log.History) is { IsExact: true } range)
        {
            offset = range.End;
        }

        return offset > segment.EndOffset && segment.LastEpoch <= log.LeaderEpoch;
    }

    /// <summary>An earlier leader may have deleted segments before this replica learned of its log start.</summary>
    private static long StartAfterDeleted(TieredLog log)
    {
        long deleted = log.Remote.DeletedEnd(log.History);
        return deleted <= log.LogStart ? log.LogStart : Math.Min(deleted, NextAvailable(log, log.LogStart));
    }

    private static long NextAvailable(TieredLog log, long offset) =>
        Math.Min(log.Remote.NextAvailable(offset, log.History) ?? long.MaxValue, Math.Max(log.LocalStart, offset));

    /// <summary>
    /// The log from an offset on, without overlaps: remote segments where there are any, and local ones otherwise. The size of a
    /// part of a segment is unknown. It counts as nothing, because any estimate could delete records that retention covers.
    /// </summary>
    private static IEnumerable<Piece> Pieces(TieredLog log, long offset)
    {
        int local = 0;
        while (true)
        {
            while (local < log.Local.Count && log.Local[local].NextOffset <= offset)
            {
                local++;
            }

            Piece piece;
            if (log.Remote.Find(offset, log.History) is { Segment: var remote } range)
            {
                long bytes = range.IsWhole && remote.StartOffset == offset ? remote.SizeInBytes : 0;
                piece = new Piece(range.End, bytes, remote.MaxTimestampMs, MayExpire: true);
            }
            else if (offset < Math.Min(log.LostEnd, log.LocalStart))
            {
                // Lost records expire with the segment after them.
                offset = NextAvailable(log, offset + 1);
                continue;
            }
            else if (offset < log.LocalStart)
            {
                // Nobody knows how old these records are, or whether the catalog only lags.
                piece = new Piece(NextAvailable(log, offset + 1), Bytes: 0, Timestamp: 0, MayExpire: false);
            }
            else if (local < log.Local.Count)
            {
                var segment = log.Local[local];
                long bytes = segment.BaseOffset == offset ? segment.Size : 0;
                long timestamp = Math.Max(segment.LargestTimestamp, segment.ArrivedMs);
                piece = new Piece(segment.NextOffset, bytes, timestamp, MayExpire: local < log.Local.Count - 1);
            }
            else
            {
                yield break;
            }

            yield return piece;
            offset = piece.End;
        }
    }

    private readonly record struct Piece(long End, long Bytes, long Timestamp, bool MayExpire);
}
