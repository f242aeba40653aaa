namespace Barnabas.Broker.Configuration;

/// <summary>Where the value of a configuration key comes from, with its number in DescribeConfigs responses.</summary>
internal enum ConfigSource : sbyte
{
    Unknown = 0,
    DynamicTopic = 1,
    DynamicBroker = 2,
    DynamicDefaultBroker = 3,
    StaticBroker = 4,
    Default = 5,
    DynamicBrokerLogger = 6,
    ClientMetrics = 7,
    Group = 8,
}
