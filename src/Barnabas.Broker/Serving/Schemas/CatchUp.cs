namespace Barnabas.Broker.Schemas;

/// <summary>The outcome of an attempt to catch up with the leader. Immutable.</summary>
/// <param name="Snapshot">The newest copy.</param>
/// <param name="Error">Why it may lack an acknowledged write; null if it cannot.</param>
internal sealed record CatchUp(RegistrySnapshot Snapshot, string? Error);
