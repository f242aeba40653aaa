namespace Barnabas.Simulation.Services.Tables;

/// <summary>docs/design/simulated-services.md describes them.</summary>
internal enum TableStep
{
    Transact,
    Failover,
    Grow,
    DeleteRecords,
    Recreate,
    Mistake,
    Repartition,
    Compact,
    Truncate,
}
