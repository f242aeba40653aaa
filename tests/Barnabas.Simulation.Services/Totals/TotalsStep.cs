namespace Barnabas.Simulation.Services.Totals;

/// <summary>docs/design/simulated-services.md describes them.</summary>
internal enum TotalsStep
{
    Abort,
    Throw,
    Deploy,
    Lag,
    Kill,
    Vanish,
    Freeze,
    Failover,
}
