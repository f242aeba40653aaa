namespace Barnabas.Protocol.Diagnostics;

/// <summary>A state machine is in a state that only a bug can cause. See <see cref="Invariants"/>.</summary>
internal sealed class BrokenInvariantException(string violation) : InvalidOperationException(violation);
