using Barnabas.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Authentication;

/// <summary>What the connections of one SASL listener share. <see cref="BrokerSasl"/> replaces its mechanisms; any thread reads them.</summary>
internal sealed record SaslListener(TimeSpan FailureDelay, int LargestFrame, AuthenticationMetrics Metrics, TimeProvider Time, Threads Threads, ILogger Logger)
{
    public IReadOnlyList<OfferedMechanism> Mechanisms { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); } = [];

    /// <summary>What the mechanisms were made from.</summary>
    public ListenerSasl? Settings { get; set; }
}
