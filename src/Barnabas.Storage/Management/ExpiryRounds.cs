namespace Barnabas.Storage.Management;

/// <summary>
/// Lets the leaders in a log directory skip their expired records, spread over the interval of the retention check. Each moved
/// start costs each follower a sync, and thousands of logs may be due together. For the directory's maintenance loop.
/// </summary>
/// <param name="intervalMs"><c>log.retention.check.interval.ms</c></param>
internal sealed class ExpiryRounds(long intervalMs)
{
    /// <summary>A round is quicker if it would otherwise outlast the interval.</summary>
    public const int MovesPerSecond = 16;

    private readonly Queue<PartitionLog> _waiting = new();
    private long _maxMoves;
    private bool _isDue;

    public bool HasWork => _isDue || _waiting.Count > 0;

    /// <summary>Asks for a round, which begins when the previous one has ended.</summary>
    public void OnCheck() => _isDue = true;

    /// <summary>Called once a second.</summary>
    /// <param name="logs">In a stable order, so that each has its turn once an interval. Enumerated only when a round begins.</param>
    /// <param name="trySkip">Returns whether the log's start has moved.</param>
    public void Continue(IEnumerable<PartitionLog> logs, Predicate<PartitionLog> trySkip)
    {
        if (_isDue && _waiting.Count == 0)
        {
            Begin(logs);
        }

        for (long moves = 0; moves < _maxMoves && _waiting.TryDequeue(out PartitionLog? log);)
        {
            moves += trySkip(log) ? 1 : 0;
        }
    }

    private void Begin(IEnumerable<PartitionLog> logs)
    {
        _isDue = false;
        foreach (PartitionLog log in logs.Where(static log => log.Retention.MaySkipExpired))
        {
            _waiting.Enqueue(log);
        }

        long seconds = Math.Max(intervalMs / TimeSpan.MillisecondsPerSecond, 1);
        _maxMoves = Math.Max((_waiting.Count + seconds - 1) / seconds, MovesPerSecond);
    }
}
