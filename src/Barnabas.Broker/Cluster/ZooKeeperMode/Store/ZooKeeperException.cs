using Barnabas.ZooKeeper.Wire;

namespace Barnabas.Broker.ZooKeeperMode.Store;

/// <summary>A ZooKeeper request failed, or its outcome is unknown. A retry may succeed.</summary>
internal sealed class ZooKeeperException(KeeperError error, string message) : IOException(message)
{
    /// <summary>Whether a znode was changed after it was read, so that none of the transaction was written.</summary>
    public bool IsConflict => error is KeeperError.BadVersion or KeeperError.NodeExists or KeeperError.NoNode or KeeperError.NotEmpty;

    public bool IsDisconnection => error is KeeperError.ConnectionLoss or KeeperError.SessionExpired;
}
