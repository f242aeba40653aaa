namespace Barnabas.Simulation.Services.Totals;

/// <param name="Number">Counts all payments from 0.</param>
/// <param name="Cents">Null closes the account, which removes its total.</param>
/// <param name="FailsOnce">Whether each service's first handler throws after it has written.</param>
internal sealed record Payment(int Number, int? Cents, bool FailsOnce);
