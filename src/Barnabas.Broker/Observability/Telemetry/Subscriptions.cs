using Barnabas.Broker.Configuration;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Java;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Telemetry;

/// <summary>The cluster's client metrics subscriptions at one time. Their patterns are compiled when the first client asks. Thread-safe.</summary>
internal sealed partial class Subscriptions
{
    private readonly Lazy<ClientMetricsSubscription[]> _parsed;
    private readonly ILogger _logger;
    private int _hasWarned;

    public Subscriptions(ConfigurationsImage configurations, ILogger logger)
    {
        var stored = configurations.Resources.Where(static resource => resource.Key.Type == ConfigResourceType.ClientMetrics).ToArray();
        (IsEmpty, _logger) = (stored.Length == 0, logger);
        _parsed = new(() => [.. stored.Select(resource => Parse(resource.Key.Name, resource.Value)).OfType<ClientMetricsSubscription>()]);
    }

    public bool IsEmpty { get; }

    public RequestedMetrics For(TelemetryClient client)
    {
        SortedSet<string> prefixes = new(StringComparer.Ordinal);
        int intervalMs = ClientMetricsConfigs.DefaultIntervalMs;
        foreach (var subscription in _parsed.Value.Where(subscription => Matches(subscription, client)))
        {
            prefixes.UnionWith(subscription.Metrics);
            intervalMs = Math.Min(intervalMs, subscription.IntervalMs);
        }

        return new(prefixes.Contains(RequestedMetrics.All) ? [RequestedMetrics.All] : [.. prefixes], intervalMs);
    }

    private ClientMetricsSubscription? Parse(string name, IReadOnlyDictionary<string, string> values)
    {
        if (ClientMetricsConfigs.Validate(name, values) is { IsFailure: true } error)
        {
            LogInvalid(name, error.Message);
            return null;
        }

        return ClientMetricsConfigs.Parse(name, values);
    }

    private bool Matches(ClientMetricsSubscription subscription, TelemetryClient client)
    {
        try
        {
            return subscription.Match.All(selector => selector.Matches(client.ValueOf(selector.Property)));
        }
        catch (JavaMatchException failure)
        {
            if (Interlocked.Exchange(ref _hasWarned, 1) == 0)
            {
                LogUndecided(subscription.Name, client.Connection.Host, failure.Message);
            }

            return false;
        }
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "The client metrics subscription {Name} is ignored until it is altered: {Reason}")]
    private partial void LogInvalid(string name, string? reason);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The client metrics subscription {Name} could not be applied to a client at {Host}: {Reason}")]
    private partial void LogUndecided(string name, string host, string reason);
}
