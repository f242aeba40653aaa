using System.Globalization;

namespace Barnabas.Broker.Configuration;

/// <summary>One key of a resource in the form that DescribeConfigs reports. The value is null if it is sensitive.</summary>
internal sealed record ConfigEntry(
    string Name,
    string? Value,
    ConfigSource Source,
    bool IsSensitive,
    bool IsReadOnly,
    ConfigType Type,
    string? Documentation,
    IReadOnlyList<ConfigSynonym> Synonyms)
{
    /// <summary>Replaces the declared default of a key whose default depends on the cluster or the topic.</summary>
    public ConfigEntry WithDefault(string key, int? value)
    {
        if (Name != key)
        {
            return this;
        }

        string? text = value?.ToString(CultureInfo.InvariantCulture);
        return this with
        {
            Value = Source == ConfigSource.Default ? text : Value,
            Synonyms = [.. Synonyms.Select(synonym => synonym.Source == ConfigSource.Default ? synonym with { Value = text } : synonym)],
        };
    }
}
