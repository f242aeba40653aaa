namespace Barnabas.Broker.Configuration;

/// <summary>The type of resource that a configuration key belongs to.</summary>
internal enum ConfigScope
{
    Broker,
    Topic,
    Group,
}
