namespace Barnabas.Broker.Configuration;

/// <summary>A key with the type of its value, which is nullable if the key has no default. A test checks both.</summary>
internal sealed class ConfigKey<T>(ConfigDefinition definition) : ConfigKey(definition)
{
    public T Default => (T)Definition.DefaultValue!;

    public static implicit operator ConfigKey<T>(ConfigDefinition definition) => new(definition);
}
