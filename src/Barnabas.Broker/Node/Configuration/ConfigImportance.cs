namespace Barnabas.Broker.Configuration;

internal enum ConfigImportance
{
    High,
    Medium,
    Low,
}
