namespace Barnabas.ZooKeeper.Tree;

/// <summary>The kinds of records in the log. The numbers are on disk.</summary>
internal enum CommandKind
{
    /// <summary>A new session, which is in the data.</summary>
    Open = 1,

    /// <summary>The session in the data moves to another connection.</summary>
    Resume = 2,

    /// <summary>A client's write, sync or close.</summary>
    Request = 3,

    /// <summary>The caller's session has timed out on the leader.</summary>
    Expire = 4,

    /// <summary>Deletes the containers and the znodes with a TTL that are unused at the command's time.</summary>
    Sweep = 5,

    // See EnsembleBootstrap.
    Offer = 6,
    Upload = 7,
    Found = 8,
}
