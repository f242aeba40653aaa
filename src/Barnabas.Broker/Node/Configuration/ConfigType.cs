namespace Barnabas.Broker.Configuration;

/// <summary>Type of a configuration key, with its number in DescribeConfigs responses (<c>ConfigType</c>).</summary>
internal enum ConfigType : sbyte
{
    Unknown = 0,
    Boolean = 1,
    String = 2,
    Int = 3,
    Short = 4,
    Long = 5,
    Double = 6,
    List = 7,
    Class = 8,
    Password = 9,
}
