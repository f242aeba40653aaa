namespace Barnabas.Simulation.Replication;

/// <summary>
/// Makes two processes run with one broker id, as after a pod was deleted by force. A broker is cut off, and a successor starts elsewhere, with a copy of its disk
/// or with an empty one. Some time after the successor has registered, the old process comes back.
/// </summary>
internal sealed class Replacements(SimulatedCluster cluster, Random random)
{
    private const int LongestRest = 8000, LongestAbsence = 4000, Step = 250;

    /// <summary>After this time, nothing that the broker sent before it was cut off is still on its way.</summary>
    private const int Silence = 1500;

    public void Begin() => cluster.DuringChaos(1 + random.Next(LongestRest), () =>
    {
        var broker = cluster.Brokers[random.Next(cluster.Brokers.Count)];
        if (!broker.HasJoined)
        {
            Begin();
            return;
        }

        broker.Trace("is unreachable");
        broker.IsUnreachable = true;
        int life = broker.Life;
        long deadline = cluster.Events.Now + Silence + cluster.Settings.SessionTimeout;
        cluster.Events.In(Silence, () => ReplaceWhenFenced(broker, life, deadline));
    });

    /// <summary>Nobody promises anything if a broker is replaced while it may have the only copy of a record, so such a broker just comes back.</summary>
    private void ReplaceWhenFenced(SimulatedBroker broker, int life, long deadline)
    {
        if (cluster.Network.IsHealed || !broker.IsRunning || broker.Life != life || cluster.Events.Now > deadline)
        {
            Return(broker);
        }
        else if (cluster.MayCrash(broker.Id) && cluster.IsOutOfEverything(broker.Id))
        {
            cluster.Replace(broker, copiesDisk: random.Next(2) == 0);
            ReturnWhenReplaced(broker);
        }
        else
        {
            cluster.Events.In(Step, () => ReplaceWhenFenced(broker, life, deadline));
        }
    }

    private void ReturnWhenReplaced(SimulatedBroker broker)
    {
        if (cluster.Controller.Image.Cluster.Broker(broker.Id)!.IncarnationId == broker.Incarnation)
        {
            cluster.Events.In(Step, () => ReturnWhenReplaced(broker));
        }
        else
        {
            cluster.Events.In(random.Next(LongestAbsence), () => Return(broker));
        }
    }

    private void Return(SimulatedBroker broker)
    {
        broker.Trace("is reachable again");
        broker.IsUnreachable = false;
        Begin();
    }
}
