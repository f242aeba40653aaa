using Barnabas.Broker.Partitions;
using Barnabas.Coordination.ShareState;
using Barnabas.Protocol.History;

namespace Barnabas.Broker.Sharing;

/// <summary>The share partitions that this broker has in memory. Thread-safe, with one lock, which is taken before that of a share partition.</summary>
internal sealed class SharePartitions(SharingContext context)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<SharePartitionKey, SharePartitionLeader> _leaders = [];
    private bool _isStopped;

    /// <summary>Returns a group's share partition, which stays in memory until the session detaches; null if the broker is stopping.</summary>
    public SharePartitionLeader? Attach(string groupId, Partition partition)
    {
        var key = new SharePartitionKey(groupId, partition.TopicId, partition.Id.Partition);
        lock (_gate)
        {
            return _isStopped ? null
                : _leaders.TryGetValue(key, out var leader) && leader.TryAttach() ? leader
                : _leaders[key] = new(key, partition, context, Remove);
        }
    }

    /// <summary>Describes the loaded share partitions of one group, or of all if it is null.</summary>
    public List<QueueStatus> Describe(string? groupId) =>
        [.. All().Where(leader => groupId is null || leader.Key.GroupId == groupId).Select(static leader => leader.Describe()).OfType<QueueStatus>()];

    public void Stop()
    {
        lock (_gate)
        {
            _isStopped = true;
        }

        All().ForEach(static leader => leader.Close(ShareErrors.NotLeader));
    }

    private List<SharePartitionLeader> All()
    {
        lock (_gate)
        {
            return [.. _leaders.Values];
        }
    }

    private void Remove(SharePartitionLeader leader)
    {
        lock (_gate)
        {
            if (_leaders.GetValueOrDefault(leader.Key) == leader)
            {
                _leaders.Remove(leader.Key);
            }
        }
    }
}
