using Barnabas.Broker.Background;
using Barnabas.Threading;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Broker.Partitions;

/// <summary>Stands in for the broker around partitions that have none.</summary>
internal static class StandaloneReplication
{
    public static ReplicationContext Of(int brokerId, TimeProvider time, Threads threads) => new()
    {
        BrokerId = brokerId,
        Time = time,
        Tasks = new NodeTasks(threads, time, NullLogger.Instance),
    };
}
