namespace Barnabas.Client.Outbox.Tables;

/// <summary>The right to relay an outbox.</summary>
/// <param name="TransactionalId">Shared by all relays of the outbox, so that the brokers fence the previous relay when the next one starts.</param>
/// <param name="Holder">Null if no relay is active.</param>
/// <param name="Heartbeat">Grows with every change. Standbys time how long it stays the same, so the clocks of the instances need not agree.</param>
internal sealed record Lease(string TransactionalId, string? Holder, long Heartbeat);
