namespace Barnabas.Metadata.Control.Recovery;

/// <summary>
/// Explains the elections of replicas that are not known to be complete. Each election that may lose records gets a warning.
/// Most of the others are only counted, because a power failure causes one for every partition. Owned by the controller's loop.
/// </summary>
internal sealed class ElectionLog(ControllerOptions options)
{
    private const int MaxLinesPerInterval = 10;
    private const int IntervalMs = 10_000;

    private int _bestLogs;
    private long _nextSummaryMs = long.MinValue;

    public void Explain(Candidates candidates, int leader)
    {
        if (candidates.IsAnyMissing || !candidates.BestReplicas.Contains(leader))
        {
            options.Warn($"{Elected()}, although others may have records that it lacks: {candidates.DescribeLogs()}");
        }
        else if (++_bestLogs <= MaxLinesPerInterval)
        {
            options.Inform($"{Elected()} for having the best log: {candidates.DescribeLogs()}");
        }

        string Elected() => $"{candidates.Name} has no replica that is known to be complete. Broker {leader} is elected";
    }

    public void SummarizeWhenDue(long nowMs)
    {
        if (nowMs < _nextSummaryMs)
        {
            return;
        }

        if (_bestLogs > MaxLinesPerInterval)
        {
            options.Inform($"{_bestLogs - MaxLinesPerInterval} more partitions had no replica that was known to be complete. "
                + "In each, the replica with the best log was elected");
        }

        _bestLogs = 0;
        _nextSummaryMs = nowMs + IntervalMs;
    }
}
