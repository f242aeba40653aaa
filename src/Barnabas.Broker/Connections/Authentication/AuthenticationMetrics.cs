using System.Diagnostics.Metrics;

namespace Barnabas.Broker.Authentication;

/// <summary>Counts the logins of one listener, under the names of Kafka's socket-server-metrics. Thread-safe.</summary>
internal sealed class AuthenticationMetrics(Meter meter, string listener)
{
    public const string MeterName = "Barnabas.Broker.Authentication";

    private readonly KeyValuePair<string, object?> _listener = new("listener", listener);
    private readonly Counter<long> _successful = meter.CreateCounter<long>(
        "successful-authentication-total", description: "SASL logins.");
    private readonly Counter<long> _withoutRenewal = meter.CreateCounter<long>(
        "successful-authentication-no-reauth-total", description: "Logins of clients that cannot re-authenticate.");
    private readonly Counter<long> _failed = meter.CreateCounter<long>(
        "failed-authentication-total", description: "Failed SASL logins.");
    private readonly Counter<long> _renewed = meter.CreateCounter<long>(
        "successful-reauthentication-total", description: "Sessions renewed.");
    private readonly Counter<long> _notRenewed = meter.CreateCounter<long>(
        "failed-reauthentication-total", description: "Failed renewals.");
    private readonly Counter<long> _expired = meter.CreateCounter<long>(
        "expired-connections-killed-count", description: "Connections closed because their session had expired.");
    private readonly Histogram<long> _renewalLatency = meter.CreateHistogram<long>(
        "reauthentication-latency", "ms", "Time to renew a session.");

    public void LoggedIn(bool canRenew)
    {
        _successful.Add(1, _listener);
        if (!canRenew)
        {
            _withoutRenewal.Add(1, _listener);
        }
    }

    public void Renewed(long latencyMs)
    {
        _renewed.Add(1, _listener);
        _renewalLatency.Record(latencyMs, _listener);
    }

    public void Failed(bool isRenewal) => (isRenewal ? _notRenewed : _failed).Add(1, _listener);

    public void Expired() => _expired.Add(1, _listener);
}
