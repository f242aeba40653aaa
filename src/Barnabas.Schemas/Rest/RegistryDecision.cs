using Barnabas.Schemas.Registry;

namespace Barnabas.Schemas.Rest;

/// <summary>What to do about a request.</summary>
/// <param name="Response">To be sent once the records are committed.</param>
/// <param name="Records">To be appended as one batch, and then replayed. Empty if the request changes nothing.</param>
/// <param name="SafeWhenBehind">
/// Whether a replica may send the response without catching up with the leader, because later records cannot make it wrong.
/// Otherwise it catches up, and decides again if that changed its state.
/// </param>
internal readonly record struct RegistryDecision(RegistryResponse Response, IReadOnlyList<RegistryRecord> Records, bool SafeWhenBehind)
{
    /// <summary>The state that the records lead to. Null if there are none.</summary>
    public RegistryState? After { get; init; }
}
