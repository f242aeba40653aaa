using Barnabas.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Authentication;

/// <summary>The state shared by the connections of one SASL listener. <see cref="BrokerSasl"/> replaces its mechanisms; any thread reads them.</summary>
internal sealed record SaslListener(TimeSpan FailureDelay, int MaxFrame, AuthenticationMetrics Metrics, TimeProvider Time, Threads Threads, ILogger Logger)
{
    public IReadOnlyList<OfferedMechanism> Mechanisms { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); } = [];

    /// <summary>The settings that the mechanisms were created from.</summary>
    public ListenerSasl? Settings { get; set; }
}
