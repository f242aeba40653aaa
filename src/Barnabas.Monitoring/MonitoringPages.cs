using System.Net;
using System.Net.Http.Headers;
using System.Security.Cryptography;
using System.Text;
using Barnabas.Broker;
using Barnabas.Broker.Authorization;
using Barnabas.Broker.Configuration;
using Barnabas.Network.Serving;
using Microsoft.Extensions.Logging;

namespace Barnabas.Monitoring;

/// <summary>Answers /metrics and the health checks, from before the node starts until after it has stopped. Thread-safe.</summary>
internal sealed class MonitoringPages(ILogger logger) : IDisposable
{
    private const string Starting = "the node is starting: it is recovering its logs or waiting for the quorum";

    private volatile KafkaBroker? _broker;
    private PrometheusText? _metrics;

    /// <summary>On a node of the Helm chart, makes the JSON for the other pods from the reason why it has not caught up.</summary>
    public Func<string?, string>? PodStatus { get; set; }

    private string? Failure => _broker?.Failed.IsFaulted == true ? "the node has failed; its log says why" : null;

    /// <summary>Called once, when the node has started. Counting begins here.</summary>
    public void Attach(KafkaBroker broker)
    {
        _metrics = new(broker.Monitor, logger);
        _broker = broker;
    }

    /// <summary>Returns the page at a path, which the caller disposes, or null if the path is unknown.</summary>
    public async Task<MonitoringPage?> FindAsync(string? path, string? authorization = null) => path switch
    {
        "/health/live" => Health(Failure),
        "/health/ready" => Health(_broker is { } broker ? Failure ?? broker.Monitor.WhyNotReady : Starting),
        "/health/caught-up" => Health(WhyNotCaughtUp()),
        "/health/pod" when PodStatus is { } status =>
            new MonitoringPage(HttpStatusCode.OK, "application/json", [Encoding.UTF8.GetBytes(status(WhyNotCaughtUp()))]),
        "/metrics" when _broker is { } broker =>
            Refusal(broker.Monitor.Configuration, authorization) ?? await _metrics!.ScrapeAsync().ConfigureAwait(false),
        "/metrics" => Health(Starting),
        _ => null,
    };

    public void Dispose() => _metrics?.Dispose();

    private string? WhyNotCaughtUp() => _broker is { } broker ? Failure ?? broker.Monitor.WhyNotCaughtUp() : Starting;

    private MonitoringPage Health(string? error)
    {
        if (error is not null)
        {
            return MonitoringPage.Line(HttpStatusCode.ServiceUnavailable, error);
        }

        // Neither a restart nor less traffic would help a disk or a store that hangs, and both would harm the other partitions.
        return MonitoringPage.Line(HttpStatusCode.OK, _broker?.Monitor.Impairment is { } impairment ? $"ok, but {impairment}" : "ok");
    }

    /// <summary>Metrics name every topic and group, so they are public only if the node already reveals those without authentication.</summary>
    private static MonitoringPage? Refusal(BrokerConfiguration configuration, string? authorization)
    {
        if (configuration.Monitoring.Token is { Length: > 0 } token)
        {
            bool matches = AuthenticationHeaderValue.TryParse(authorization, out var given) && given.Scheme.Equals("Bearer", StringComparison.OrdinalIgnoreCase)
                && CryptographicOperations.FixedTimeEquals(Hash(given.Parameter ?? ""), Hash(token));
            return matches ? null : MonitoringPage.Line(HttpStatusCode.Unauthorized, "Send the value of barnabas.metrics.token in the header 'Authorization: Bearer TOKEN'.");
        }

        bool isOpen = AuthorizerSettings.Of(configuration) is null && configuration.Listeners.All(static listener => listener.SecurityProtocol == SecurityProtocol.Plaintext);
        return isOpen ? null : MonitoringPage.Line(HttpStatusCode.Forbidden, "This node uses TLS, SASL or ACLs, so its metrics need a token: set barnabas.metrics.token.");
    }

    private static byte[] Hash(string text) => SHA256.HashData(Encoding.UTF8.GetBytes(text));
}
