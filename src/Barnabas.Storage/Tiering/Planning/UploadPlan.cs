using Barnabas.Storage.Configuration;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Tiering.Planning;

/// <summary>Decides which segments a leader uploads. Pure.</summary>
internal static class UploadPlan
{
    /// <summary>The closed segments with records that the store lacks, oldest first.</summary>
    public static IEnumerable<LocalSegment> Pending(TieredLog log)
    {
        if (log.Config.Tiering is not { IsCopyDisabled: false })
        {
            yield break;
        }

        long uploaded = log.LocalStart;
        for (int i = 0; i < log.Local.Count - 1; i++)
        {
            // Each segment is looked up, because the store may have later ones, as after an unclean election.
            LocalSegment segment = log.Local[i];
            uploaded = log.Remote.UploadedEnd(Math.Max(uploaded, segment.BaseOffset), log.History);
            if (uploaded < segment.NextOffset)
            {
                yield return segment;
            }
        }
    }

    /// <summary>Returns the segment to upload now, if any. Its transactions are all decided, and it is as old as the topic asks.</summary>
    public static LocalSegment? Next(TieredLog log, long now)
    {
        foreach (LocalSegment segment in Pending(log))
        {
            return segment.NextOffset <= log.StableEnd && IsDue(log, segment, now) ? segment : null;
        }

        return null;
    }

    private static bool IsDue(TieredLog log, LocalSegment segment, long now)
    {
        TieringConfig config = log.Config.Tiering!;
        long lagMs = config.CopyLagMs < 0 ? config.LocalRetentionMs : config.CopyLagMs;
        long lagBytes = config.CopyLagBytes < 0 ? config.LocalRetentionBytes : config.CopyLagBytes;
        long age = now - segment.LargestTimestamp;
        if (lagMs == 0 || lagBytes == 0 || (lagMs > 0 && (age < 0 || age >= lagMs)))
        {
            return true;
        }

        return lagBytes > 0 && log.Local.Where(later => later.BaseOffset > segment.BaseOffset).Sum(static later => (long)later.Size) >= lagBytes;
    }
}
