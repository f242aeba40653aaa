using System.Collections.Concurrent;
using Barnabas.Broker.Partitions;
using Barnabas.Metadata.Images;
using Barnabas.Storage.Management;
using Barnabas.Storage.Records;

namespace Barnabas.Broker.Replication;

/// <summary>
/// Keeps compaction from removing tombstones and transaction markers while another copy of the log may lack them. That copy would keep the deleted or aborted
/// records for good. Thread-safe.
/// </summary>
/// <param name="table">The replicas on this broker.</param>
/// <param name="logs">Their logs.</param>
/// <param name="image">Returns the latest metadata.</param>
/// <param name="hasController">Whether the broker is in contact with the controller, so that its metadata is recent.</param>
internal sealed class TombstoneHolds(PartitionTable table, LogManager logs, Func<MetadataImage> image, Func<bool> hasController)
{
    private readonly ConcurrentDictionary<Partition, bool> _held = [];

    /// <summary>The replicas that have kept expired tombstones or markers, for a reason that still holds.</summary>
    public IEnumerable<Partition> Held => _held.Keys;

    /// <summary>Returns the replicas that may lack committed records. A leader knows of one before the metadata does.</summary>
    public static int[] OutOfSync(Partition partition, PartitionRegistration state) =>
        [.. state.Replicas.Where(replica => !state.Isr.Contains(replica) || (partition.Role.IsLeader && !partition.IsInSync(replica)))];

    /// <summary>
    /// Whether a compacted log has to be copied anew when its broker opens it, or learns of a new leader epoch. Nobody keeps tombstones for a replica that is
    /// not assigned. So the log may be left from an earlier assignment, or have a record from one leader whose tombstone the next one had removed before.
    /// </summary>
    /// <param name="brokerId">The broker with the log.</param>
    /// <param name="state">The partition's present state.</param>
    /// <param name="before">The state that the open log has had so far, or null.</param>
    public static bool MayBeOutdated(int brokerId, PartitionRegistration state, PartitionRegistration? before = null) =>
        state.AddingReplicas.Contains(brokerId)
        && state.Leader != PartitionRegistration.NoLeader
        && !state.Isr.Contains(brokerId)
        && !state.EligibleLeaderReplicas.Contains(brokerId)
        && !HasJustLeftIsr(brokerId, state, before);

    /// <summary>Whether every other copy of a log has all the records that are committed now.</summary>
    public bool MayExpire(TopicPartition id) => Find(id) is { } partition && ReasonFor(partition) is null;

    /// <summary>Called when compaction has kept something that had expired. Warns once for as long as the hold lasts.</summary>
    public void OnKept(TopicPartition id)
    {
        if (Find(id) is { } partition && ReasonFor(partition) is { } reason && _held.TryAdd(partition, true))
        {
            partition.Report(new ReplicationEvent.TombstonesHeld(id, reason));
        }
    }

    /// <summary>Forgets the holds that have ended. Called once a second.</summary>
    public void Check()
    {
        foreach (var (partition, _) in _held)
        {
            if (Find(partition.Id) != partition || ReasonFor(partition) is null)
            {
                _held.TryRemove(partition, out _);
            }
        }
    }

    /// <summary>
    /// Leaving the ISR can begin a leader epoch. A slow replica would lose its whole log each time, and never stay in sync. If
    /// changes were skipped, the replica may have been removed and added again.
    /// </summary>
    private static bool HasJustLeftIsr(int brokerId, PartitionRegistration state, PartitionRegistration? before) =>
        before?.PartitionEpoch + 1 == state.PartitionEpoch && before!.Isr.Contains(brokerId) && before.AddingReplicas.Contains(brokerId);

    private Partition? Find(TopicPartition id) => table.FindTopic(id.Topic, Guid.Empty)?.Find(id.Partition);

    private string? ReasonFor(Partition partition)
    {
        if (image().Topics.Partition(partition.TopicId, partition.Id.Partition) is not { } state)
        {
            return "the metadata does not list it";
        }

        if (OutOfSync(partition, state) is [_, ..] away)
        {
            return $"its replicas on brokers [{string.Join(", ", away)}] are out of sync. Bring them back, or reassign the partition without them";
        }

        if (!partition.Role.IsLeader && !hasController())
        {
            return "this broker cannot reach a controller, and so does not know which replicas are in sync";
        }

        if (logs.Moving.Find(partition.Id) is not null)
        {
            return "it is being moved to another log directory";
        }

        // A move to a directory that has failed is resumed when the directory returns.
        return logs.Directories.FirstOrDefault(static directory => !directory.IsOnline) is { } offline
            ? $"{offline.DirectoryPath} is offline, and may have an unfinished copy of it. Repair that directory, or remove it from log.dirs"
            : null;
    }
}
