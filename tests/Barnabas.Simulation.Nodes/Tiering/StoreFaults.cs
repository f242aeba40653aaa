namespace Barnabas.Simulation.Nodes.Tiering;

/// <summary>The store of a run. Until <see cref="Heal"/> it has healthy spells, spells with a fault in some calls, and outages.</summary>
internal sealed class StoreFaults
{
    private static readonly TimeSpan LongestSpell = TimeSpan.FromSeconds(6);

    private readonly Process _process;
    private readonly Random _random;
    private bool _isHealed;

    public StoreFaults(World world, Random random)
    {
        _random = random;
        _process = new Process(world, 99, "store", new Random(random.Next()));
        Store = new SimulatedStore(_process, new SimulatedTime(_process), random.Next())
        {
            MaxLatency = TimeSpan.FromMilliseconds(1 + (100 * random.NextDouble() * random.NextDouble())),
            MaxPageSize = 50,
        };
    }

    public SimulatedStore Store { get; }

    public void Start() => _process.In(LongestSpell * _random.NextDouble(), () =>
    {
        if (!_isHealed)
        {
            BeginSpell();
            Start();
        }
    });

    public void Heal()
    {
        _isHealed = true;
        Store.Heal();
    }

    private void BeginSpell()
    {
        int kind = _random.Next(10);
        StoreOutcome outcome = kind switch
        {
            0 => StoreOutcome.Fail,
            1 => StoreOutcome.Stall,
            _ => StoreOutcome.Succeed,
        };
        Store.Resume();
        Store.Outcome = (_, _) => outcome;
        Store.FaultRate = kind is >= 2 and < 6 ? 0.2 * _random.NextDouble() : 0;
        _process.World.Trace.Line(_process.World.Now, "store", $"lets calls {outcome}, with a fault rate of {Store.FaultRate:0.00}");
    }
}
