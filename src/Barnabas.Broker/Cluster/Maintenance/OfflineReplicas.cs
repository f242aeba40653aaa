using Barnabas.Broker.Metadata;
using Barnabas.Broker.Partitions;
using Barnabas.Broker.Replication;
using Barnabas.Storage.Management;

namespace Barnabas.Broker.Maintenance;

/// <summary>
/// Handles the replicas that have no usable log. Those whose log could not be created are retried, and those on a failed disk give up their roles.
/// Owned by the storage loop.
/// </summary>
internal sealed class OfflineReplicas(
    PartitionTable table, LogManager logs, INodeMetadata metadata, Action<Partition[]> checkElections)
{
    /// <summary>Called once a second, with <see cref="PartitionPublisher.Waiting"/>.</summary>
    public Task CheckAsync(IReadOnlyCollection<(Guid TopicId, int Partition)> waiting)
    {
        Partition[] failed = [];
        if (logs.Directories.Any(static directory => !directory.IsOnline))
        {
            failed = [.. table.Topics.SelectMany(static topic => topic.Hosted).Where(static partition => partition.Log.IsFailed)];
            waiting = [.. waiting, .. failed.Where(static partition => partition.Role.LeaderId >= 0).Select(static partition => (partition.TopicId, partition.Id.Partition))];
        }

        checkElections(failed);
        return waiting.Count > 0 ? metadata.PublishAgainAsync(waiting) : Task.CompletedTask;
    }
}
