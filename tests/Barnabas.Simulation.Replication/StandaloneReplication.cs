using System.Diagnostics.Metrics;
using Barnabas.Broker.Background;
using Barnabas.Broker.History;
using Barnabas.Broker.Metrics;
using Barnabas.Broker.Partitions;
using Barnabas.Broker.Quotas;
using Barnabas.Threading;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Simulation.Replication;

/// <summary>Stands in for the broker around partitions that have none.</summary>
internal static class StandaloneReplication
{
    private static readonly TrafficMetrics Uncounted = CreateUncounted();

    public static ReplicationContext Of(int brokerId, TimeProvider time, Threads threads) => new()
    {
        BrokerId = brokerId,
        Lease = new LeaderLease(sessionMs: 0),
        Time = time,
        Tasks = new NodeTasks(threads, time, NullLogger.Instance),
        ActiveEpochOf = static _ => null,
        Throttle = new ReplicationThrottle(new SampledRate(samples: 1, sampleMs: 1000), time),
        Traffic = Uncounted,
        History = new NodeHistory(brokerId, time),
        Report = static _ => { },
        Hurry = static _ => { },
        Remind = static (_, _) => { },
        Checks = new FollowerChecks(),
        CatchUpFlushes = new CatchUpFlushes(threads, time),
        OnRefused = static _ => { },
        OnDamaged = static _ => { },
        IsWithdrawn = static _ => false,
        Propose = static (_, _) => { },
    };

    /// <summary>Nobody can listen to a disposed meter, so these metrics count nothing.</summary>
    private static TrafficMetrics CreateUncounted()
    {
        using var meter = new Meter(nameof(StandaloneReplication));
        return new TrafficMetrics(new Instruments(meter, maxSeries: 0), new PartitionTable());
    }
}
