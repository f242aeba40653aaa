using System.Collections.Immutable;
using Barnabas.Broker.Partitions;
using Barnabas.Storage;
using Barnabas.Storage.Disk.Watching;
using Barnabas.Storage.Management;
using Barnabas.Storage.Records;

namespace Barnabas.Broker.Replication;

/// <summary>Knows the replicas whose disk hangs or whose log is damaged. Needs neither a disk nor a log's lock. Thread-safe.</summary>
/// <param name="table">The replicas on this broker.</param>
/// <param name="logs">Their logs, which stay when a stalled replica goes offline.</param>
/// <param name="watch">Knows the calls that have not returned.</param>
/// <param name="timeoutMs"><c>log.dir.failure.timeout.ms</c></param>
internal sealed class UnhealthyReplicas(PartitionTable table, LogManager logs, DiskWatch watch, long timeoutMs)
{
    private ImmutableHashSet<Partition> _damaged = [];

    /// <summary>Raised when a replica needs a repair, and with each of its later changes.</summary>
    public event Action? DamageFound;

    public bool HasStalled => watch.Directories.Any(Hangs);

    public bool MayBlockMetadata => watch.Directories.Any(disk => Hangs(disk) && BlocksMoreThanFlushes(disk));

    /// <summary>Returns the replicas that should give way because their disk hangs, given those that have done so.</summary>
    public IEnumerable<TopicPartition> Stalled(ImmutableHashSet<TopicPartition> withdrawn) =>
        from log in logs.Logs
        where Hangs(log.Activity) && (withdrawn.Contains(log.TopicPartition) || !ShouldStay(log))
        select log.TopicPartition;

    public void OnDamaged(Partition partition)
    {
        ImmutableInterlocked.Update(ref _damaged, known => known.Add(partition));
        DamageFound?.Invoke();
    }

    /// <summary>Returns the replicas that need a repair. The few that once did are remembered until their log is gone.</summary>
    public IEnumerable<Partition> Damaged()
    {
        ImmutableInterlocked.Update(ref _damaged, known => known.Except(known.Where(replica => logs.Get(replica.Id) is null)));
        return _damaged.Where(replica => replica.Repair.IsNeeded && !IsReplaced(replica));
    }

    private static bool BlocksMoreThanFlushes(DiskActivity disk) =>
        disk.IsStalled || (disk.Stall is { } stall && stall.Call != DiskCall.Sync);

    private Partition? Find(TopicPartition id) => table.FindTopic(id.Topic, Guid.Empty)?.Find(id.Partition);

    private bool IsReplaced(Partition replica) => Find(replica.Id) is { } current && current != replica;

    /// <summary>
    /// While only flushes hang, the same load may slow down every broker. So only leaders give way, one after the other, as long
    /// as enough replicas remain for writes. A follower whose flush hangs confirms nothing, so its leader drops it.
    /// </summary>
    private bool ShouldStay(PartitionLog log) =>
        !BlocksMoreThanFlushes(log.Activity)
        && Find(log.TopicPartition) is not { Role.IsLeader: true, HasEnoughInSyncReplicas: true, IsAtMinIsr: false };

    /// <summary>A healthy disk may take minutes to delete a large partition.</summary>
    private bool Hangs(DiskActivity disk) =>
        disk.Stall is { } stall && stall.Seconds * 1000L >= timeoutMs && (stall.Call != DiskCall.Delete || disk.IsStalled);
}
