namespace Barnabas.Metadata.Images;

/// <summary>The kinds of configuration resources, with the numbers used in requests and records.</summary>
internal enum ConfigResourceType : sbyte
{
    Unknown = 0,
    Topic = 2,
    Broker = 4,
    BrokerLogger = 8,
    ClientMetrics = 16,
    Group = 32,
}
