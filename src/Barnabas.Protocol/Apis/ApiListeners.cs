namespace Barnabas.Protocol.Apis;

/// <summary>The roles that serve an API. APIs of ZooKeeper mode have none.</summary>
[Flags]
internal enum ApiListeners
{
    None = 0,
    Broker = 1,
    Controller = 2,
}
