namespace Barnabas.Memory;

/// <summary>What memory is reserved for. The members are sorted by their <see cref="BudgetPool"/>.</summary>
internal enum MemoryUse
{
    Requests,
    Fetches,
    Responses,
    SendBuffers,
    Decompression,
    Http,
    Console,
    DeadLetters,
    RemoteReads,
    RemoteCache,
    ZooKeeper,

    FetchSessions,
    ShareSessions,
    Groups,
    Transactions,
    Watches,
    Producers,
    Telemetry,
    Registry,
    RegistryCaches,

    Cluster,
    Heartbeats,
}
