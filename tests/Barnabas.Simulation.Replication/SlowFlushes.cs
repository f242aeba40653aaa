using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;

namespace Barnabas.Simulation.Replication;

/// <summary>The rules of <see cref="Situations.SlowFlushes"/>, in which followers fetch ahead of their flushes.</summary>
internal sealed class SlowFlushes(SimulatedCluster cluster, Random random)
{
    private const int MeanMsBetweenPowerCuts = 12_000;
    private const int FlushesPerHang = 60;
    private const int ConfirmationsPerLateOne = 15;
    private const int MaxLateMs = 3000;

    /// <summary>In half of the runs, one broker is like Apache Kafka: it knows nothing of fetching ahead.</summary>
    private readonly int _unawareBroker = 1 + random.Next(2 * cluster.Settings.Brokers);

    private readonly int _usualMs = 2 + random.Next(cluster.Settings.Has(Situations.SickBrokers) ? 4 : 150);

    /// <summary>Beside sick brokers, a hanging flush would be one more symptom.</summary>
    private bool IsRough => !cluster.Network.IsHealed && !cluster.Settings.Has(Situations.SickBrokers);

    public void Begin() => cluster.DuringChaos(random.Next(2 * MeanMsBetweenPowerCuts), () =>
    {
        CutAllPower();
        Begin();
    });

    public int NextFlushMs() =>
        IsRough && random.Next(FlushesPerHang) == 0 ? random.Next(3 * cluster.Settings.MaxLag) : 1 + random.Next(2 * _usualMs);

    /// <summary>The time for which the next confirmation is held up, so that it may outlive its connection and its leader.</summary>
    public int NextDelayMs() => IsRough && random.Next(ConfirmationsPerLateOne) == 0 ? random.Next(MaxLateMs) : 0;

    /// <summary>Removes the fields of a fetch that an unaware broker would neither send nor read.</summary>
    public void Filter(FetchRequest request, int leaderId)
    {
        if (leaderId == _unawareBroker || request.ReplicaState.ReplicaId == _unawareBroker)
        {
            request.UnknownTaggedFields?.RemoveAll(IsOfFetchAhead);
        }

        if (leaderId == _unawareBroker || cluster.Mistake == Mistake.CountFetchedAsStored)
        {
            foreach (var partition in request.Topics.SelectMany(static topic => topic.Partitions))
            {
                partition.UnknownTaggedFields?.RemoveAll(IsOfFetchAhead);
            }
        }
    }

    private static bool IsOfFetchAhead(RawTaggedField field) => field.Tag is ExtensionTags.FetchAhead or ExtensionTags.FlushConfirmation;

    private void CutAllPower()
    {
        if (!cluster.Brokers.All(broker => cluster.MayCrash(broker.Id)))
        {
            return;
        }

        cluster.Trace.Add(0, "all power fails");
        foreach (var broker in cluster.Brokers.Where(static broker => broker.IsRunning))
        {
            broker.Crash(losesPower: true);
        }
    }
}
