using System.Net;

namespace Barnabas.Network.Serving;

/// <summary>Limits on new connections, per second. Immutable.</summary>
internal sealed record ConnectionRateLimits
{
    public const int Unlimited = int.MaxValue;

    /// <summary>max.connection.creation.rate</summary>
    public int OfServer { get; init; } = Unlimited;

    /// <summary>listener.name.{listener}.max.connection.creation.rate, by listener name.</summary>
    public IReadOnlyDictionary<string, int> OfListeners { get; init; } = new Dictionary<string, int>();

    /// <summary>The listener outside <see cref="OfServer"/>, so that clients cannot keep brokers from each other.</summary>
    public string? ExemptListener { get; init; }

    /// <summary>Returns the quota connection_creation_rate of an address; null if it has none.</summary>
    public Func<IPAddress, double?> OfAddress { get; init; } = static _ => null;

    /// <summary>Rates are averages over this time, so after a quiet period its whole share may come at once.</summary>
    public TimeSpan Window { get; init; } = TimeSpan.FromSeconds(10);
}
