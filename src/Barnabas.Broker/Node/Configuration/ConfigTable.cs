using System.Diagnostics.CodeAnalysis;
using Barnabas.Broker.Configuration.Definitions;
using Barnabas.Metadata.Rules;

namespace Barnabas.Broker.Configuration;

/// <summary>All keys of one resource type, from both Kafka 4.4 and 3.9. If the two versions differ, 4.4 applies. Immutable.</summary>
internal sealed class ConfigTable
{
    private const string ListenerPrefix = "listener.name.";
    private readonly Dictionary<string, ConfigDefinition> _byName;

    private ConfigTable(ConfigScope scope, params ThemeBuilder[] themes)
    {
        Scope = scope;
        Themes = Array.ConvertAll(themes, static theme => new ConfigTheme(theme.Title, theme.Definitions));
        Definitions = [.. themes.SelectMany(theme => theme.Definitions)];
        _byName = Definitions.ToDictionary(definition => definition.Name, StringComparer.Ordinal);
    }

    public static ConfigTable Broker { get; } = new(
        ConfigScope.Broker,
        ServerConfigs.Theme,
        ListenersConfigs.Theme,
        LogsConfigs.Theme,
        CleaningConfigs.Theme,
        ReplicationConfigs.Theme,
        QuorumConfigs.Theme,
        GroupCoordinatorConfigs.Theme,
        StreamsConfigs.Theme,
        SharingConfigs.Theme,
        TransactionsConfigs.Theme,
        QuotasConfigs.Theme,
        MetricsConfigs.Theme,
        SchemasConfigs.Theme,
        BalancerConfigs.Theme,
        SecurityConfigs.Theme,
        TlsConfigs.Theme,
        SaslConfigs.Theme,
        TieredStorageConfigs.Theme,
        ZooKeeperConfigs.Theme);

    public static ConfigTable Topic { get; } = new(ConfigScope.Topic, TopicConfigs.Theme);

    public static ConfigTable Group { get; } = new(ConfigScope.Group, GroupConfigs.Theme);

    public ConfigScope Scope { get; }

    public IReadOnlyList<ConfigTheme> Themes { get; }

    public IReadOnlyList<ConfigDefinition> Definitions { get; }

    /// <summary>Returns the definition of a key, which must exist.</summary>
    public ConfigDefinition this[string name] => _byName[name];

    public bool TryFind(string name, [NotNullWhen(true)] out ConfigDefinition? definition) => _byName.TryGetValue(name, out definition);

    /// <summary>Returns the name of a key that applies to one listener only.</summary>
    public static string OfListener(string listener, string key) => $"{ListenerPrefix}{listener.ToLowerInvariant()}.{key}";

    /// <summary>
    /// Like <see cref="TryFind"/>, but also accepts <c>listener.name.{listener}.{key}</c> and <c>listener.name.{listener}.{mechanism}.{key}</c>, which override
    /// <c>{key}</c> for one listener, and the keys of rules for topics, which share one definition.
    /// </summary>
    public bool TryFindWithListenerPrefix(string name, [NotNullWhen(true)] out ConfigDefinition? definition)
    {
        if (TryFind(TopicRule.IsKey(name) ? TopicRule.Family : name, out definition))
        {
            return true;
        }

        if (!name.StartsWith(ListenerPrefix, StringComparison.Ordinal))
        {
            return false;
        }

        string rest = name[ListenerPrefix.Length..];
        for (int part = 0; part < 2; part++)
        {
            int dot = rest.IndexOf('.');
            if (dot < 0)
            {
                return false;
            }

            rest = rest[(dot + 1)..];
            if (TryFind(rest, out definition))
            {
                return true;
            }
        }

        return false;
    }
}
