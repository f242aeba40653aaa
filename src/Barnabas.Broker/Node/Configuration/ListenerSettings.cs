using Barnabas.Broker.Configuration.Definitions;
using Barnabas.Network.Serving;
using static Barnabas.Broker.Configuration.Definitions.ListenersConfigs;

namespace Barnabas.Broker.Configuration;

/// <summary>
/// The configuration as one listener sees it: <c>listener.name.{listener}.{mechanism}.{key}</c> overrides <c>listener.name.{listener}.{key}</c>, which
/// overrides <c>{key}</c>. Immutable.
/// </summary>
internal sealed class ListenerSettings(ConfigLayers layers, string name, SecurityProtocol protocol)
{
    public string Name => name;

    public SecurityProtocol Protocol => protocol;

    /// <summary>Whether the broker looks for a key under the prefix of a listener.</summary>
    public static bool Covers(string key) =>
        key == MaxConnections.Name
        || key == MaxConnectionCreationRate.Name
        || key == ConnectionsMaxReauthMs.Name
        || key == SecurityConfigs.PrincipalBuilderClass.Name
        || key.StartsWith("ssl.", StringComparison.Ordinal)
        || key.StartsWith("sasl.", StringComparison.Ordinal);

    /// <summary>The full name under which a key applies to this listener: the most specific one that is set, or else the key itself.</summary>
    public string NameOf(string key, string? mechanism = null)
    {
        if (mechanism is not null && ConfigTable.OfListener(name, $"{mechanism.ToLowerInvariant()}.{key}") is var ofMechanism && layers.IsSet(ofMechanism))
        {
            return ofMechanism;
        }

        string ofListener = ConfigTable.OfListener(name, key);
        return layers.IsSet(ofListener) ? ofListener : key;
    }

    /// <summary>Whether the value comes from the dynamic configuration of this broker.</summary>
    public bool IsDynamic(string key) => layers.PerBroker.ContainsKey(NameOf(key));

    /// <summary>The value of a declared key, typed as in <see cref="ConfigValue"/>; null if it is not set and has no default.</summary>
    /// <exception cref="ConfigurationException">The listener's own value is invalid.</exception>
    public object? Value(string key, string? mechanism = null)
    {
        string full = NameOf(key, mechanism);
        if (full == key)
        {
            return layers[key];
        }

        return ConfigValue.TryParse(ConfigTable.Broker[key] with { Name = full }, layers.TextOf(full)!, out object? value, out string? error)
            ? value
            : throw new ConfigurationException(error!);
    }

    /// <inheritdoc cref="Value"/>
    public T Get<T>(ConfigKey<T> key) => (T)Value(key.Name)!;

    /// <inheritdoc cref="Value"/>
    public string? Text(string key, string? mechanism = null) => Value(key, mechanism) is { } value ? ConfigValue.Format(value) : null;
}
