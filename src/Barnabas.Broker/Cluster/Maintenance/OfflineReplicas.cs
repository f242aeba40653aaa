using Barnabas.Broker.Lifecycle;
using Barnabas.Broker.Metadata;
using Barnabas.Broker.Partitions;
using Barnabas.Broker.Replication;
using Barnabas.Storage;

namespace Barnabas.Broker.Maintenance;

/// <summary>
/// Handles the replicas that have no usable log. Those whose log could not be created are retried, those on a failed disk give up their roles, and a broker
/// that blocks the election of a new leader is stopped. Owned by the storage loop.
/// </summary>
internal sealed class OfflineReplicas(
    BrokerOptions options, PartitionTable table, WithdrawnReplicas withdrawn, LogManager logs, INodeMetadata metadata, Action<IOException> stop)
{
    private long? _blockingSince;

    /// <summary>Called once a second, with <see cref="PartitionPublisher.Waiting"/>.</summary>
    public Task CheckAsync(IReadOnlyCollection<(Guid TopicId, int Partition)> waiting)
    {
        Partition[] failed = [];
        if (logs.Directories.Any(static directory => !directory.IsOnline))
        {
            failed = [.. table.Topics.SelectMany(static topic => topic.Hosted).Where(static partition => partition.Log.IsFailed)];
            waiting = [.. waiting, .. failed.Where(static partition => partition.Role.LeaderId >= 0).Select(static partition => (partition.TopicId, partition.Id.Partition))];
        }

        // A broker with a full disk still serves reads, so it stops only if that is the only way to get a new leader.
        var full = metadata.Image.Features.MetadataVersion.SupportsDirectoryAssignment
            ? []
            : withdrawn.Unwritable.Select(id => table.FindTopic(id.Topic, Guid.Empty)?.Find(id.Partition)).OfType<Partition>();
        LimitBlocking(failed.Concat(full).FirstOrDefault(BlocksNewLeader));
        return waiting.Count > 0 ? metadata.PublishAgainAsync(waiting) : Task.CompletedTask;
    }

    /// <summary>The controller cannot be reached, or metadata.version is too old to record directories. Kafka has no such limit in ZooKeeper mode.</summary>
    private bool BlocksNewLeader(Partition failed) =>
        !options.Configuration.ZooKeeper.IsMode
        && metadata.Image.Topics.Partition(failed.TopicId, failed.Id.Partition) is { Isr.Length: > 1 } assigned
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
