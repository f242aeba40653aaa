namespace Barnabas.Simulation.Nodes;

/// <summary>The wall clock of a machine, which outlives its processes and may be wrong.</summary>
internal sealed class WallClock(World world)
{
    private static readonly DateTimeOffset Beginning = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

    private DateTimeOffset _latest = Beginning;
    private TimeSpan _error;

    public DateTimeOffset Now => Beginning + new TimeSpan(world.Now) + _error;

    /// <summary>The latest time that it has ever shown, in milliseconds since the epoch.</summary>
    public long LatestMs => (Now > _latest ? Now : _latest).ToUnixTimeMilliseconds();

    /// <summary>Sets the clock so far ahead of the true time.</summary>
    public void Set(TimeSpan error) => (_latest, _error) = (Now > _latest ? Now : _latest, error);
}
