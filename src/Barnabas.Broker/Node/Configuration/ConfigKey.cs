namespace Barnabas.Broker.Configuration;

/// <summary>A declared key, by which code refers to it instead of repeating its name. Immutable.</summary>
internal abstract class ConfigKey(ConfigDefinition definition)
{
    public ConfigDefinition Definition => definition;

    public string Name => definition.Name;

    /// <summary>Returns the name, for messages.</summary>
    public sealed override string ToString() => Name;
}
