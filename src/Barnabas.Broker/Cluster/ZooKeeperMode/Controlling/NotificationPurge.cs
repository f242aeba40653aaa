using Barnabas.Broker.ZooKeeperMode.Store;
using Barnabas.Metadata.Znodes;
using Barnabas.ZooKeeper.Wire;

namespace Barnabas.Broker.ZooKeeperMode.Controlling;

/// <summary>Deletes notifications that every broker has had time to read. Owned by the controller's loop.</summary>
internal sealed class NotificationPurge(ZooKeeperSession session)
{
    private const long IntervalMs = 15 * 60_000;

    private List<string> _listed = [];
    private long _dueMs;

    /// <summary>Deletes the notifications that already existed one interval ago. Those that cannot be deleted are listed again next time.</summary>
    public async Task RunWhenDueAsync(long nowMs)
    {
        if (nowMs < _dueMs)
        {
            return;
        }

        (var old, _listed, _dueMs) = (_listed, [], nowMs + IntervalMs);
        await Task.WhenAll(old.Select(path => session.SendAsync(Operation.Delete(path)))).ConfigureAwait(false);
        foreach (string parent in KafkaPaths.Notifications)
        {
            Reply reply = await session.SendAsync(Operation.GetChildren(parent)).ConfigureAwait(false);
            _listed.AddRange(reply.Children.Select(name => KafkaPaths.Join(parent, name)));
        }
    }
}
