using System.Collections.Frozen;
using Barnabas.Broker.Configuration.Definitions;
using Barnabas.Metadata.Control;
using Barnabas.Protocol.Errors;

namespace Barnabas.Broker.Configuration;

/// <summary>Keys of a client metrics subscription (KIP-714): which metrics are pushed, by which clients, and how often. Stateless.</summary>
internal static class ClientMetricsConfigs
{
    public const int DefaultIntervalMs = 300_000;

    private const string Metrics = "metrics";
    private const string Interval = "interval.ms";
    private const string Match = "match";
    private const int LeastIntervalMs = 100;
    private const int MaxIntervalMs = 3_600_000;

    private static readonly ThemeBuilder Theme = new("Client metrics");

    private static readonly FrozenDictionary<string, ConfigDefinition> ByName = new[]
    {
        Theme.Int(Interval, ConfigImportance.Medium, ConfigUpdateMode.ClusterWide).Default(DefaultIntervalMs)
            .Doc("Time between two pushes of a client, in milliseconds."),
        Theme.List(Match, ConfigImportance.Medium, ConfigUpdateMode.ClusterWide).Default("").Distinct()
            .Doc("Clients that push: property=pattern pairs which must all match; empty for all."),
        Theme.List(Metrics, ConfigImportance.Medium, ConfigUpdateMode.ClusterWide).Default("").Distinct()
            .Doc("Prefixes of the names of the metrics to push; * for all."),
    }.ToFrozenDictionary(static definition => definition.Name, StringComparer.Ordinal);

    public static ApiError Validate(string subscription, IReadOnlyDictionary<string, string> values)
    {
        if (subscription.Length == 0)
        {
            return new(ErrorCode.InvalidRequest, "Subscription name can't be empty");
        }

        foreach (string name in values.Keys)
        {
            if (!ByName.ContainsKey(name))
            {
                return new(ErrorCode.InvalidRequest, $"Unknown client metrics configuration: {name}");
            }
        }

        foreach (var definition in ByName.Values)
        {
            if (values.TryGetValue(definition.Name, out string? text))
            {
                if (!ConfigValue.TryParse(definition, text, out object? value, out string? error))
                {
                    return new(ErrorCode.InvalidConfig, error);
                }

                if (ErrorOf(definition.Name, text, value!) is { IsFailure: true } reason)
                {
                    return reason;
                }
            }
        }

        return ApiError.None;
    }

    /// <summary>Reads values that <see cref="Validate"/> accepts. Of two patterns for one property, the later one counts.</summary>
    public static ClientMetricsSubscription Parse(string subscription, IReadOnlyDictionary<string, string> values) => new(
        subscription,
        (IReadOnlyList<string>)ValueOf(Metrics, values),
        (int)ValueOf(Interval, values),
        [.. ((IReadOnlyList<string>)ValueOf(Match, values)).Reverse()
            .Select(static pair => ClientSelector.TryParse(pair)!).DistinctBy(static one => one.Property)]);

    public static IEnumerable<ConfigEntry> Describe(IReadOnlyDictionary<string, string> values)
    {
        foreach (var definition in ByName.Values.OrderBy(static definition => definition.Name, StringComparer.Ordinal))
        {
            bool isSet = values.TryGetValue(definition.Name, out string? text);
            yield return new(
                definition.Name,
                isSet ? text : definition.DefaultText,
                isSet ? ConfigSource.ClientMetrics : ConfigSource.Default,
                IsSensitive: false,
                IsReadOnly: false,
                definition.Type,
                definition.Documentation,
                isSet ? [new(definition.Name, text, ConfigSource.ClientMetrics)] : []);
        }
    }

    private static ApiError ErrorOf(string name, string text, object value)
    {
        if (name == Interval && (int)value is < LeastIntervalMs or > MaxIntervalMs)
        {
            return new(ErrorCode.InvalidRequest, $"Invalid value {text} for {Interval}, interval must be between {LeastIntervalMs} and {MaxIntervalMs} (1 hour)");
        }

        if (name == Match)
        {
            foreach (string pair in (IReadOnlyList<string>)value)
            {
                if (ClientSelector.TryParse(pair) is null)
                {
                    return new(ErrorCode.InvalidConfig, $"Illegal client matching pattern: {pair}");
                }
            }
        }

        return ApiError.None;
    }

    private static object ValueOf(string name, IReadOnlyDictionary<string, string> values) =>
        ConfigValue.TryParse(ByName[name], values.GetValueOrDefault(name) ?? ByName[name].DefaultText!, out object? value, out string? error)
            ? value!
            : throw new ArgumentException(error, nameof(values));
}
