using Barnabas.Broker.Partitions;
using Barnabas.Coordination.ShareState;
using Barnabas.Memory;
using Barnabas.Protocol.History;

namespace Barnabas.Broker.Sharing;

/// <summary>The share partitions that this broker has in memory. Thread-safe, with one lock, which is taken before that of a share partition.</summary>
internal sealed class SharePartitions(SharingContext context)
{
    private readonly Lock _gate = new();
    private readonly Dictionary<SharePartitionKey, SharePartitionHost> _leaders = [];
    private bool _isStopped;

    /// <summary>Returns a share partition, which stays until the session detaches; null if it cannot be served.</summary>
    public SharePartitionHost? Attach(string groupId, Partition partition, string owner)
    {
        var key = new SharePartitionKey(groupId, partition.TopicId, partition.Id.Partition);
        lock (_gate)
        {
            if (_isStopped)
            {
                return null;
            }

            if (_leaders.TryGetValue(key, out var leader) && !leader.IsStale && leader.TryAttach())
            {
                return leader;
            }

            leader = Add(key, partition, owner);
            return leader.TryAttach() ? leader : null;
        }
    }

    /// <summary>Starts to load a share partition without a session. Returns true if it is loaded already.</summary>
    public bool Resume(SharePartitionKey key, Partition partition)
    {
        lock (_gate)
        {
            if (_leaders.TryGetValue(key, out var leader) && !leader.IsStale)
            {
                return leader.Describe() is not null;
            }

            if (!_isStopped)
            {
                Add(key, partition, MemoryOwners.Node).ReviewSoon();
            }

            return false;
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

    private SharePartitionHost Add(SharePartitionKey key, Partition partition, string owner) =>
        _leaders[key] = new SharePartitionHost(key, partition, owner, context, Remove);

    private List<SharePartitionHost> All()
    {
        lock (_gate)
        {
            return [.. _leaders.Values];
        }
    }

    private void Remove(SharePartitionHost leader)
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
