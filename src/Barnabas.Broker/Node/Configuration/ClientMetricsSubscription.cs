namespace Barnabas.Broker.Configuration;

/// <summary>The values of a client metrics subscription. Immutable.</summary>
/// <param name="Name">The name of its config resource.</param>
/// <param name="Metrics">Prefixes of names, or <c>*</c>.</param>
/// <param name="IntervalMs">The time between two pushes.</param>
/// <param name="Match">A client must match all of them.</param>
internal sealed record ClientMetricsSubscription(string Name, IReadOnlyList<string> Metrics, int IntervalMs, IReadOnlyList<ClientSelector> Match);
