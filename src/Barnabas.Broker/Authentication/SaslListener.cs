using Barnabas.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Authentication;

/// <summary>What the connections of one SASL listener share. Immutable.</summary>
internal sealed record SaslListener(
    IReadOnlyList<OfferedMechanism> Mechanisms, TimeSpan FailureDelay, AuthenticationMetrics Metrics, TimeProvider Time, Threads Threads, ILogger Logger);
