using Barnabas.Broker.Partitions;

namespace Barnabas.Broker.Replication;

/// <summary>Numbers the runs of all fetchers of a broker, because a partition can change its fetcher. Thread-safe.</summary>
internal sealed class FetchRuns
{
    private long _last;

    public FetchRun Begin(Partition partition) => new(Interlocked.Increment(ref _last), partition);
}
