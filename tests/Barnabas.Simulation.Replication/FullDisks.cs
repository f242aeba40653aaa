namespace Barnabas.Simulation.Replication;

/// <summary>Fills the disk of one broker after another, each for a while. The write that takes the last bytes is cut short.</summary>
internal sealed class FullDisks(SimulatedCluster cluster, Random random)
{
    private const int LongestRest = 5000, LongestShortage = 5000, MostRoom = 500;

    public void Begin() => cluster.DuringChaos(1 + random.Next(LongestRest), () =>
    {
        var broker = cluster.Brokers[random.Next(cluster.Brokers.Count)];
        var files = broker.Disk.Files;
        files.Room = random.Next(MostRoom);
        broker.Trace("has room only for", files.Room);
        cluster.Events.In(random.Next(LongestShortage), () =>
        {
            broker.Trace("has room again");
            files.MakeRoom();
            Begin();
        });
    });
}
