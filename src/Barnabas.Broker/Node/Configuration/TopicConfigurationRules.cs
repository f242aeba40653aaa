using Barnabas.Broker.Configuration.Definitions;

namespace Barnabas.Broker.Configuration;

/// <summary>Checks the overrides of topics. Clients receive the messages with INVALID_CONFIG.</summary>
internal static class TopicConfigurationRules
{
    /// <summary>Checks the complete overrides of a topic. Returns null if they are valid, otherwise the first error.</summary>
    public static string? Validate(IReadOnlyDictionary<string, string?> overrides) => Validate(overrides, allowsTiering: false);

    /// <summary>Like the other overload, for a controller that may allow tiering. It has to check <see cref="TieredTopicRules"/> too.</summary>
    internal static string? Validate(IReadOnlyDictionary<string, string?> overrides, bool allowsTiering)
    {
        string[] missing = [.. overrides.Where(pair => pair.Value is null).Select(pair => pair.Key).Order(StringComparer.Ordinal)];
        if (missing.Length > 0)
        {
            return $"Null value not supported for topic configs: {string.Join(',', missing)}";
        }

        foreach (string name in overrides.Keys)
        {
            if (!ConfigTable.Topic.TryFind(name, out _))
            {
                return $"Unknown topic config name: {name}";
            }
        }

        Dictionary<string, object?> values = new(StringComparer.Ordinal);
        foreach (ConfigDefinition definition in ConfigTable.Topic.Definitions)
        {
            if (!overrides.TryGetValue(definition.Name, out string? text))
            {
                continue;
            }

            if (!ConfigValue.TryParse(definition, text!, out object? value, out string? error))
            {
                return error;
            }

            values.Add(definition.Name, value);
        }

        return CheckCompactionLag(values) ?? (allowsTiering ? null : CheckTieredStorage(values));
    }

    private static string? CheckCompactionLag(Dictionary<string, object?> values)
    {
        long minimum = ValueOrDefault(TopicConfigs.MinCompactionLagMs);
        long maximum = ValueOrDefault(TopicConfigs.MaxCompactionLagMs);
        return minimum > maximum ? $"conflict topic config setting min.compaction.lag.ms ({minimum}) > max.compaction.lag.ms ({maximum})" : null;

        long ValueOrDefault(ConfigKey<long> key) => (long?)values.GetValueOrDefault(key.Name) ?? key.Default;
    }

    private static string? CheckTieredStorage(Dictionary<string, object?> values) =>
        values.GetValueOrDefault(TopicConfigs.RemoteStorageEnable.Name) is true ? TieredTopicRules.NoStore : null;
}
