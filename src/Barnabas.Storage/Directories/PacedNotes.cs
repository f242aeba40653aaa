namespace Barnabas.Storage.Directories;

/// <summary>
/// Limits how often the leaders of a directory note the arrival of late records. A note costs syncs that the journal
/// cannot share. On a slow disk, those would delay further records, which would then be late too. A note cannot wait,
/// so it lasts longer instead: until the log's next turn. Thread-safe.
/// </summary>
internal sealed class PacedNotes
{
    public const int MaxPerSecond = 4;
    public const int MaxAtOnce = 8;
    public const long MaxDurationMs = TimeSpan.MillisecondsPerMinute;

    private const long TurnMs = 1000 / MaxPerSecond;

    private readonly Lock _gate = new();

    /// <summary>The uptime at which the last turn that was given out begins.</summary>
    private long _lastTurn = long.MinValue;

    /// <summary>Counts a note. Returns how many milliseconds that note has to last.</summary>
    public long TakeTurn(long uptime)
    {
        lock (_gate)
        {
            long turn = Math.Max(_lastTurn, uptime - (MaxAtOnce * TurnMs)) + TurnMs;
            _lastTurn = Math.Min(turn, uptime + MaxDurationMs);
            return Math.Max(_lastTurn - uptime, 0);
        }
    }
}
