using Barnabas.ZooKeeper.Serving;

namespace Barnabas.Simulation.Nodes.ZooKeeperMode;

/// <summary>A machine with our ZooKeeper server, which loses its power now and then.</summary>
internal sealed class ZooKeeperNode(World world, SimulatedNetwork network, Settings settings, Random random)
{
    public const string Name = "zookeeper";
    public const int Port = 2181;

    private const int Number = 50;

    private PowerCutDisk _disk = new(new SimulatedTime(new Process(world, Number, Name, random)));
    private Process? _process;

    public void Start()
    {
        world.Trace.Line(world.Now, Name, "starts");
        var process = _process = new Process(world, Number, Name, new Random(random.Next()));
        _disk.Forgets = settings.Forgets;
        var options = new ZooKeeperServerOptions("/data")
        {
            Disk = settings.WithRules(_disk, new SimulatedTime(process), random),
            Time = new SimulatedTime(process),
            Random = new Random(random.Next()),
            Logger = new SimulatedLog(world, Name),
            SnapshotRecords = 100,
            Serving = new() { Host = Name, Port = Port, TickMs = 500, Sockets = new() { Threads = process, Bind = (endpoint, _) => network.Bind(process, endpoint) } },
        };
        process.Post(() => _ = RunAsync(options));
    }

    public void Kill(TimeSpan rest)
    {
        if (_process is { } process)
        {
            world.Trace.Line(world.Now, Name, "is killed");
            process.End();
            network.End(process);
            (_process, _disk) = (null, _disk.AfterPowerCut(random));
            network.In(rest, Start);
        }
    }

    private async Task RunAsync(ZooKeeperServerOptions options)
    {
        try
        {
            await (await ZooKeeperServer.StartAsync(options)).Stopped;
        }
        catch (Exception failure)
        {
            world.Fail($"{Name} has failed: {failure}");
        }
    }
}
