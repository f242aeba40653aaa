using Barnabas.Broker.Partitions;
using Barnabas.Broker.Sickness;
using Barnabas.Metadata.Sickness;

namespace Barnabas.Simulation.Replication;

/// <summary>The loop around the real <see cref="VitalSigns"/> and <see cref="FollowerLinks"/>, for one life of a broker.</summary>
internal sealed class SicknessWatch(SimulatedBroker broker, SimulatedCluster cluster, PartitionTable table, FollowerChecks checks)
{
    private readonly VitalSigns _signs = new(cluster.Settings.HeartbeatInterval);

    public FollowerLinks Links { get; } = new(broker.ActiveEpochOf);

    public Vitals? Vitals { get; private set; }

    public void Start()
    {
        long beganMs = cluster.Events.Now;
        broker.In(_signs.WaitMs, () =>
        {
            long nowMs = cluster.Events.Now;
            Vitals = _signs.Sample(nowMs, nowMs - beganMs, broker.Disk.WriteMs(nowMs), flushMs: null);
            if (cluster.Mistake == Mistake.ForgetSickness && nowMs / 7000 != beganMs / 7000)
            {
                Links.Clear();
            }

            Links.Review(checks, table, nowMs, _signs.WasPaused);
            Start();
        });
    }

    public void OnNews(SicknessNews news)
    {
        if (cluster.Mistake != Mistake.ForgetSickness)
        {
            Links.OnReported(news.Sick, cluster.Events.Now);
        }

        foreach (Succession succession in news.Successions)
        {
            broker.Trace("is deposed", succession.Partition, succession.LeaderEpoch);
            table.Depose(succession.TopicId, succession.Partition, succession.LeaderEpoch);
        }
    }
}
