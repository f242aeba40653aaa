using Barnabas.Storage.Context;

namespace Barnabas.Storage.Journaling;

/// <summary>
/// A journal file that takes no more rounds, and the logs that have to be synced before it can be emptied. All at once,
/// those syncs would take the disk from the rounds, so they become due step by step. One thread syncs at a time.
/// </summary>
internal sealed class FullFile(JournalFile file, StorageContext context)
{
    /// <summary>The logs are synced while this share of the next file fills. The rest is for delays.</summary>
    private const double PacedFill = 0.5;

    /// <summary>If the file has to be erased, its logs are synced within this time, however slowly the next file fills.</summary>
    private const double MaxSeconds = 60;
    private const double MinLogsPerSecond = 16;

    private readonly long _since = context.Uptime;

    /// <summary>Null until the file's last round has ended.</summary>
    private List<IJournaledLog>? _unsynced;
    private volatile int _logs;

    /// <summary>How many of the logs have been due. The logs that have failed are among those.</summary>
    private volatile int _tried;

    public JournalFile File => file;

    /// <summary>Whether further logs have become due since the last call of <see cref="TrySyncDue"/>.</summary>
    /// <param name="next">The file that takes the rounds now, if any.</param>
    public bool HasMoreDue(JournalFile? next) => DueCount(next) > _tried;

    /// <summary>Syncs the logs that are due, several at once. Returns whether no log needs the file any more.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    public bool TrySyncDue(JournalFile? next, int atOnce, Func<bool> isWanted)
    {
        if (_unsynced is null)
        {
            _unsynced = [.. file.Logs];
            _logs = _unsynced.Count;
        }

        _tried = Math.Max(_tried, DueCount(next));
        List<IJournaledLog> due = _unsynced[..(_unsynced.Count - (_logs - _tried))];
        HashSet<IJournaledLog> synced = [];
        context.Threads.ForEachOnDisk(due, atOnce, log =>
        {
            // A log that fails does not hold up the others, and only that log is tried again.
            if (isWanted() && log.TrySyncSegments())
            {
                lock (synced)
                {
                    synced.Add(log);
                }
            }
        });
        if (synced.Count > 0)
        {
            _unsynced.RemoveAll(synced.Contains);
        }

        return _unsynced.Count == 0;
    }

    private int DueCount(JournalFile? next)
    {
        double due = next is null ? _logs : _logs * (next.UsedBytes / (next.Size * PacedFill));
        if (file.MustErase)
        {
            double seconds = 1 + ((context.Uptime - _since) / 1000.0);
            due = Math.Max(due, seconds * Math.Max(_logs / MaxSeconds, MinLogsPerSecond));
        }

        return (int)Math.Min(Math.Ceiling(due), _logs);
    }
}
