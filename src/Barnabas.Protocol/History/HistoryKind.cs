namespace Barnabas.Protocol.History;

/// <summary>The kinds of resources whose recent events brokers keep, numbered as on the wire.</summary>
internal enum HistoryKind : sbyte
{
    /// <summary>A topic and its partitions.</summary>
    Topic = 0,

    Group = 1,

    /// <summary>An idempotent or transactional producer, named by its producer id.</summary>
    Producer = 2,

    /// <summary>A transactional id.</summary>
    Transaction = 3,

    /// <summary>No events, but the busy share partitions of one group or, if the name is empty, of all groups.</summary>
    Queues = 4,

    /// <summary>Who holds how much of the brokers' memory budgets now. A name selects one user or address.</summary>
    Memory = 5,

    /// <summary>The balancer's state on each broker that runs it and, if the name is empty, its events.</summary>
    Balancer = 6,

    /// <summary>The latest changes that users have made to any resource. The name is empty.</summary>
    Changes = 7,

    /// <summary>No events, but the appends to a compacted topic just before and after a time.</summary>
    Appends = 8,

    /// <summary>How long writes wait for each disk of each broker now. The name is empty.</summary>
    Disks = 9,
}
