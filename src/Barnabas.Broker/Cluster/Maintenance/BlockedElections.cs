using Barnabas.Broker.Lifecycle;
using Barnabas.Broker.Metadata;
using Barnabas.Broker.Partitions;

namespace Barnabas.Broker.Maintenance;

/// <summary>
/// Stops a broker that blocks the election of a new leader for a replica that it cannot serve. Kafka has this limit only in
/// KRaft mode. Owned by the storage loop.
/// </summary>
internal sealed class BlockedElections(
    BrokerOptions options, PartitionTable table, WithdrawnReplicas withdrawn, INodeMetadata metadata, Action<IOException> stop)
{
    private long? _blockingSince;

    /// <summary>Called once a second, with the replicas on failed disks.</summary>
    public void Check(Partition[] failed)
    {
        // A broker with a full disk still serves reads, so it stops only if that is the only way to get a new leader.
        var full = metadata.Image.Features.MetadataVersion.SupportsDirectoryAssignment
            ? []
            : withdrawn.Unwritable.Select(id => table.FindTopic(id.Topic, Guid.Empty)?.Find(id.Partition)).OfType<Partition>();
        LimitBlocking(failed.Concat(full).FirstOrDefault(BlocksNewLeader));
    }

    /// <summary>The controller cannot be reached, or metadata.version is too old to record directories.</summary>
    private bool BlocksNewLeader(Partition failed) =>
        metadata.Image.Topics.Partition(failed.TopicId, failed.Id.Partition) is { Isr.Length: > 1 } assigned
        && assigned.Leader == options.Configuration.NodeId;

    private void LimitBlocking(Partition? blocking)
    {
        _blockingSince = blocking is null ? null : _blockingSince ?? options.Time.GetTimestamp();
        if (_blockingSince is { } since && options.Time.GetElapsedTime(since).TotalMilliseconds >= options.Configuration.LogDirFailureTimeoutMs)
        {
            stop(new($"The disk of {blocking!.Log.DirectoryPath} {(blocking.Log.IsFailed ? "has failed" : "is full")}, and no other broker was made its leader within "
                + "log.dir.failure.timeout.ms. Repair the disk, make room on it or remove it from log.dirs, and start the broker again."));
        }
    }
}
