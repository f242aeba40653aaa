namespace Barnabas.Simulation.Replication;

/// <summary>Everything that goes wrong in the first part of a run.</summary>
internal sealed class Faults(SimulatedCluster cluster, Random random)
{
    /// <summary>How many records are kept at least when others are deleted.</summary>
    private const int Kept = 5;

    public void Begin() => cluster.DuringChaos(1 + random.Next(2 * cluster.Settings.MeanTimeBetweenFaults), () =>
    {
        Happen();
        Begin();
    });

    private void Happen()
    {
        var broker = Pick(cluster.Brokers);
        switch (random.Next(13))
        {
            case 0 or 1 when broker.IsRunning && cluster.MayCrash(broker.Id):
                broker.Crash(losesPower: false);
                break;
            case 2 or 3 when broker.IsRunning && MayLosePower(broker.Id):
                broker.Crash(losesPower: true);
                break;
            case 4 when broker.IsRunning:
                cluster.Trace.Add(broker.Id, "pauses");
                broker.Pause(random.Next(2 * cluster.Settings.SessionTimeout));
                break;
            case 5 when broker.IsRunning && (broker.KnowsItsEpoch || cluster.MayCrash(broker.Id)):
                cluster.Trace.Add(broker.Id, "leaves");
                broker.Leave();
                break;
            case 6:
                int other = random.Next(cluster.Brokers.Count + 1);
                cluster.Trace.Add(broker.Id, "is cut off from", other);
                cluster.Network.Cut(broker.Id, other);
                break;
            case 7:
                Isolate(broker.Id);
                break;
            case 8:
                cluster.Controller.FailOver();
                break;
            case 9:
                DeleteRecords(broker);
                break;
            case 10 when !broker.IsRunning && cluster.MayCrash(broker.Id) && cluster.IsOutOfEverything(broker.Id):
                broker.ReplaceDisk();
                break;
            default:
                cluster.Trace.Add(0, "all is well");
                cluster.Network.Restore();
                foreach (var down in cluster.Brokers.Where(static broker => !broker.IsRunning))
                {
                    down.Start();
                }

                break;
        }
    }

    private void Isolate(int broker)
    {
        bool hears = random.Next(3) == 0;
        cluster.Trace.Add(broker, hears ? "is not heard" : "is alone");
        for (int other = 0; other <= cluster.Brokers.Count; other++)
        {
            cluster.Network.Cut(broker, other);
            if (!hears)
            {
                cluster.Network.Cut(other, broker);
            }
        }
    }

    /// <summary>All others that may lead have to run. Without an ELR there is no promise for records that were not flushed.</summary>
    private bool MayLosePower(int broker) => cluster.MayCrash(broker) && (cluster.Settings.FlushesEveryRecord
        || (cluster.Settings is { HasElr: true, MinInSync: > 1 } && Enumerable.Range(0, cluster.Ledgers.Count).All(index =>
            cluster.Registered(index).Members().Where(member => member != broker).ToArray() is { Length: > 0 } others
                && Array.TrueForAll(others, member => cluster.Brokers[member - 1].HasJoined)
                && !cluster.Registered(index).Replicas.Any(IsGoneUnnoticed))));

    /// <summary>A leader's request that is still on its way may add such a broker to the ISR. Its crash then counts as a second unclean shutdown.</summary>
    private bool IsGoneUnnoticed(int broker) => !cluster.Brokers[broker - 1].HasJoined && cluster.Controller.Image.Cluster.Broker(broker) is { Fenced: false };

    /// <summary>Deletes records that everybody has read. What a producer still repeats must stay, because a new replica recognizes it only by its log.</summary>
    private void DeleteRecords(SimulatedBroker broker) => broker.Do(() =>
    {
        foreach (var (index, partition) in broker.Partitions.Where(static entry => entry.Value.Role.IsLeader))
        {
            long limit = Math.Min(partition.HighWatermark, cluster.Consumers.Where(consumer => consumer.Partition == index).Min(static consumer => consumer.Position)) - Kept;
            foreach (var producer in cluster.Producers.Where(producer => producer.Partition == index))
            {
                limit = cluster.Ledgers[index].Committed.OffsetOf(producer.Pending) is >= 0 and var offset ? Math.Min(limit, offset) : limit;
            }

            if (limit > partition.Log.LogStartOffset)
            {
                long offset = random.NextInt64(partition.Log.LogStartOffset, limit + 1);
                cluster.Trace.Add(broker.Id, "deletes up to", index, offset);
                partition.DeleteRecordsBefore(offset);
            }
        }
    });

    private T Pick<T>(IReadOnlyList<T> from) => from[random.Next(from.Count)];
}
