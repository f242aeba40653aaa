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

    /// <summary>The listener that is exempt from <see cref="OfServer"/>, so that clients cannot stop brokers from connecting to each other.</summary>
    public string? ExemptListener { get; init; }

    /// <summary>Returns the connection_creation_rate quota of an address; null if it has none.</summary>
    public Func<IPAddress, double?> OfAddress { get; init; } = static _ => null;

    /// <summary>Rates are averages over this time, so a quiet period may be followed by a burst of a whole window's connections.</summary>
    public TimeSpan Window { get; init; } = TimeSpan.FromSeconds(10);
}
