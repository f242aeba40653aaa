using Barnabas.Network.Security;
using static Barnabas.Broker.Configuration.Definitions.LogsConfigs;

namespace Barnabas.Broker.Configuration;

/// <summary>
/// The configured string values of a broker in layers, from highest to lowest precedence: dynamic values for this broker, dynamic values for the whole cluster,
/// and the configuration file. If no layer sets a key, the default of <see cref="ConfigTable.Broker"/> applies. Immutable.
/// </summary>
internal sealed class ConfigLayers
{
    /// <summary>Groups of keys for the same setting, in different units or under an older name. The first one that is set wins.</summary>
    private static readonly string[][] SynonymGroups =
    [
        [LogRollMs.Name, LogRollHours.Name],
        [LogRollJitterMs.Name, LogRollJitterHours.Name],
        [LogFlushIntervalMs.Name, LogFlushSchedulerIntervalMs.Name],
        [LogRetentionMs.Name, LogRetentionMinutes.Name, LogRetentionHours.Name],
    ];

    private readonly Dictionary<string, object?> _values = new(StringComparer.Ordinal);
    private readonly HashSet<string> _unreadable = new(StringComparer.Ordinal);
    private readonly Dictionary<string, string> _undeclared = [];

    public ConfigLayers(IReadOnlyDictionary<string, string> file, IReadOnlyDictionary<string, string> clusterWide, IReadOnlyDictionary<string, string> perBroker)
    {
        File = file;
        List<string> errors = [];
        ClusterWide = ProvidedValues.OfDynamic(clusterWide, file, errors, _undeclared);
        PerBroker = ProvidedValues.OfDynamic(perBroker, file, errors, _undeclared);
        foreach (ConfigDefinition definition in ConfigTable.Broker.Definitions)
        {
            _values.Add(definition.Name, Parse(definition, errors));
        }

        Errors = errors;
    }

    public IReadOnlyDictionary<string, string> File { get; }
    public IReadOnlyDictionary<string, string> ClusterWide { get; }
    public IReadOnlyDictionary<string, string> PerBroker { get; }

    /// <summary>Errors in single values. If a dynamic value is invalid, the value of the next layer is used.</summary>
    public IReadOnlyList<string> Errors { get; }

    /// <summary>Messages about dynamic secrets that have a reference without a provider.</summary>
    public IEnumerable<string> UndeclaredReferences => _undeclared.Values;

    /// <summary>
    /// Keys with an invalid value in the file. Their default is used instead, so a rule that complains about them would complain about a value that nobody set.
    /// </summary>
    public IReadOnlySet<string> Unreadable => _unreadable;

    /// <summary>The parsed value of a declared key; null if neither a layer nor the default provides one.</summary>
    public object? this[string name] => _values[name];

    public T Get<T>(ConfigKey<T> key) => (T)_values[key.Name]!;

    /// <summary>Returns the text that was set for a key, whether or not the key is declared.</summary>
    public string? TextOf(string name) => PerBroker.GetValueOrDefault(name) ?? ClusterWide.GetValueOrDefault(name) ?? File.GetValueOrDefault(name);

    public bool IsSet(string name) => PerBroker.ContainsKey(name) || ClusterWide.ContainsKey(name) || File.ContainsKey(name);

    /// <summary>
    /// Returns the values of a key and its synonyms, from highest to lowest precedence. The list starts with the key's own value: like Kafka, it leaves out
    /// synonyms that come before that.
    /// </summary>
    public IReadOnlyList<ConfigSynonym> Synonyms(string name, bool isSensitive)
    {
        string[] names = NamesOf(name);
        List<ConfigSynonym> synonyms = [];
        AddFrom(PerBroker, ConfigSource.DynamicBroker);
        AddFrom(ClusterWide, ConfigSource.DynamicDefaultBroker);
        AddFrom(File, ConfigSource.StaticBroker);
        foreach (string synonym in names)
        {
            if (ConfigTable.Broker.TryFind(synonym, out ConfigDefinition? definition) && definition.DefaultText is { } text)
            {
                synonyms.Add(new(synonym, isSensitive ? null : text, ConfigSource.Default));
            }
        }

        return [.. synonyms.SkipWhile(synonym => synonym.Name != name)];

        void AddFrom(IReadOnlyDictionary<string, string> layer, ConfigSource source)
        {
            foreach (string synonym in names)
            {
                if (layer.TryGetValue(synonym, out string? text))
                {
                    synonyms.Add(new(synonym, isSensitive ? null : SecretText.Redact(text), source));
                }
            }
        }
    }

    private static string[] NamesOf(string name)
    {
        if (SynonymGroups.FirstOrDefault(group => group.Contains(name)) is { } group)
        {
            return group;
        }

        return ConfigTable.Broker.TryFindWithListenerPrefix(name, out ConfigDefinition? definition) && definition.Name != name ? [name, definition.Name] : [name];
    }

    private object? Parse(ConfigDefinition definition, List<string> errors)
    {
        foreach (IReadOnlyDictionary<string, string> layer in (ReadOnlySpan<IReadOnlyDictionary<string, string>>)[PerBroker, ClusterWide, File])
        {
            if (!layer.TryGetValue(definition.Name, out string? text))
            {
                continue;
            }

            if (ConfigValue.TryParse(definition, text, out object? value, out string? error))
            {
                return value;
            }

            errors.Add(error!);
            if (layer == File)
            {
                _unreadable.Add(definition.Name);
            }
        }

        return definition.DefaultValue;
    }
}
