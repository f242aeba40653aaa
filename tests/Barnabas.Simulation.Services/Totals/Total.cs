namespace Barnabas.Simulation.Services.Totals;

/// <param name="Cents">The sum of an account's payments since the account was last closed.</param>
/// <param name="Stamp">Differs for each write, which tells an aborted total from its committed repeat.</param>
internal sealed record Total(long Cents, Guid Stamp);
