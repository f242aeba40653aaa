namespace Barnabas.Network.Serving;

/// <summary>The settings of a <see cref="ConnectionReserve"/>. Immutable.</summary>
/// <param name="Size">The maximum number of connections beyond the limits.</param>
/// <param name="Listeners">The names of the listeners on which other nodes connect.</param>
/// <param name="AreShared">Whether these listeners are also meant for clients.</param>
internal sealed record ReserveOptions(int Size, IReadOnlyCollection<string> Listeners, bool AreShared)
{
    public static ReserveOptions None { get; } = new(0, [], AreShared: true);
}
