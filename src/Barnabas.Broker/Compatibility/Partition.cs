using Barnabas.Storage;

namespace Barnabas.Broker.Partitions;

public sealed partial class Partition
{
    public Partition(TopicPartition id, Guid topicId, int replicas, PartitionLog log)
        : this(id, topicId, log, log.LogEndOffset, new ReplicationContext { BrokerId = 0, Time = TimeProvider.System }) => _replicas = replicas;

    /// <summary>Leads the partition without followers.</summary>
    public void Lead(int leaderEpoch, int inSyncReplicas) => LeadAmong(
        new()
        {
            Replicas = [_context.BrokerId],
            Directories = [Guid.Empty],
            Isr = [.. Enumerable.Range(_context.BrokerId, inSyncReplicas)],
            Leader = _context.BrokerId,
            LeaderEpoch = leaderEpoch,
            PartitionEpoch = leaderEpoch,
        },
        _replicas);

    /// <summary>Called when the partition is deleted. Wakes all waiting requests.</summary>
    public void OnRemoved() => OnRemoved(isDeleted: true);
}
