namespace Barnabas.Coordination.Runtime;

/// <summary>The states of a shard, in the order in which it passes through them. A failed or closed shard never becomes active again.</summary>
internal enum ShardState
{
    Loading,
    Active,

    /// <summary>The partition could not be loaded or a record could not be replayed, so there is no valid state.</summary>
    Failed,

    /// <summary>The partition has another leader.</summary>
    Closed,
}
