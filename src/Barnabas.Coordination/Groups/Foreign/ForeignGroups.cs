using Barnabas.Coordination.Runtime;

namespace Barnabas.Coordination.Groups.Foreign;

/// <summary>Keeps track of the share and Streams groups in a shard's log. Such a group exists as long as it has a record. Owned by the shard's loop.</summary>
internal sealed class ForeignGroups(GroupTable groups, IGroupConfiguration configuration)
{
    public void Replay(ForeignKey key, bool isTombstone)
    {
        ForeignGroup? group = groups.Find(key.GroupId) is ForeignGroup known && known.Type == key.GroupType ? known : null;
        if (!isTombstone)
        {
            group ??= new(key.GroupId, key.GroupType);
            group.Add(key);
            groups.Put(group);
            return;
        }

        group?.Remove(key);
        if (group is { HasRecords: false })
        {
            groups.Remove(group.Id);
        }
    }

    /// <summary>Members cannot send their heartbeats here, so their sessions end after one timeout, unless Apache Kafka leads the partition again by then.</summary>
    public void OnLoaded(Decision decision)
    {
        foreach (ForeignGroup group in groups.All.OfType<ForeignGroup>().Where(static group => !group.IsEmpty))
        {
            decision.SetTimer(new(GroupTimer.ForeignSessions, group.Id), configuration.Consumer(group.Id).SessionTimeoutMs);
        }
    }

    public void OnTimer(TimerKey timer)
    {
        if (groups.Find(timer.Group) is ForeignGroup group)
        {
            group.HaveSessionsEnded = true;
        }
    }
}
