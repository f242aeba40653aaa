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
    IReadOnlyList<ConfigSynonym> Synonyms);
