using Barnabas.Client.Hosting.Health;

namespace Barnabas.Client.Hosting.Consuming.Polling;

/// <summary>A call of a handler, for the health check. Immutable.</summary>
/// <param name="Partition">The partition of its first record.</param>
/// <param name="Offset">That record's offset.</param>
/// <param name="Elapsed">How long it has run.</param>
/// <param name="Threshold">How long it may keep other records waiting.</param>
internal sealed record RunningHandler(TopicPartition Partition, long Offset, TimeSpan Elapsed, TimeSpan Threshold)
{
    private Trouble Reason => new(
        $"has waited {(long)Elapsed.TotalSeconds} s for the handler of {Partition}@{Offset}. If that is normal, raise SlowHandlerThreshold");

    /// <summary>Records that wait for their turn, behind the oldest handler if one runs.</summary>
    public static WaitingWork Behind(RunningHandler? handler, object key, long progress) =>
        new(key, handler?.Reason ?? new Trouble("has records that wait"), progress) { Limit = handler?.Threshold };

    /// <summary>A handler's own record counts as waiting only beyond the limits that the application has chosen.</summary>
    public IEnumerable<WaitingWork> AgainstLimits(bool hasOnlyThreshold, TimeSpan? maxPollInterval)
    {
        if (maxPollInterval is not null)
        {
            var reason = new Trouble($"has spent more than max.poll.interval.ms on {Partition}@{Offset}");
            yield return new WaitingWork(this, reason) { Waited = Elapsed, Limit = maxPollInterval };
        }

        if (hasOnlyThreshold)
        {
            yield return new WaitingWork(this, Reason) { Waited = Elapsed, Limit = Threshold };
        }
    }
}
