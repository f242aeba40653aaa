namespace Barnabas.ZooKeeper.Wire;

/// <summary>What a <see cref="WatchedEvent"/> reports.</summary>
internal enum EventType
{
    /// <summary>The state of the session has changed.</summary>
    None = -1,
    NodeCreated = 1,
    NodeDeleted = 2,
    NodeDataChanged = 3,
    NodeChildrenChanged = 4,

    // The client generates these three when it removes a watch.
    DataWatchRemoved = 5,
    ChildWatchRemoved = 6,
    PersistentWatchRemoved = 7,
}
