using System.Collections.Concurrent;
using Barnabas.Broker.Background;
using Barnabas.Broker.Controllers;
using Barnabas.Broker.Partitions;
using Barnabas.Broker.Publishing;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;
using Barnabas.Storage.Management;
using Barnabas.Storage.Records;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Replication;

/// <summary>
/// Tells the controller which log directory holds each partition if the metadata says otherwise (KIP-858). If the broker later starts without that directory,
/// it then knows which partitions are missing. A withdrawn replica is reported as lost. Runs on the metadata loop, after the <see cref="PartitionPublisher"/>;
/// reports on any thread.
/// </summary>
internal sealed partial class DirectoryReporter(
    int brokerId,
    Func<long> brokerEpoch,
    PartitionTable table,
    WithdrawnReplicas withdrawn,
    LogManager logs,
    ReplicaHomes homes,
    IClusterController controller,
    NodeTasks tasks,
    ILogger logger) : IMetadataPublisher
{
    private readonly ConcurrentQueue<(Guid TopicId, TopicPartition Id)> _unreported = new();
    private volatile bool _hasDirectories;
    private bool _hasWarned;

    public void OnMetadataChange(MetadataChange change)
    {
        if (!change.Image.Features.MetadataVersion.SupportsDirectoryAssignment || change.Image.Cluster.Broker(brokerId) is not { Directories.IsEmpty: false })
        {
            _hasDirectories = false;
            return;
        }

        // ZooKeeper does not record directories, so after a migration every replica has to be reported.
        bool isFirst = !Interlocked.Exchange(ref _hasDirectories, true);
        if ((isFirst && !change.Delta.Image.IsEmpty ? WholeImage.AsChange(change.Image) : change).Delta.Topics is { } topics)
        {
            var changes = topics.LocalChanges(brokerId);
            foreach (var replica in changes.Leaders.Concat(changes.Followers))
            {
                var id = new TopicPartition(replica.Topic, replica.Partition);
                if (DirectoryOf(replica.TopicId, id) is { } directory && directory != replica.New.DirectoryOf(brokerId) && !IsDoubted(id, replica))
                {
                    _unreported.Enqueue((replica.TopicId, id));
                }
            }
        }

        // A new active controller starts with a metadata change, so this is also the time to retry.
        ReportAll();
    }

    /// <summary>Reports the current directory of a partition's log.</summary>
    public void Report(Partition partition)
    {
        _unreported.Enqueue((partition.TopicId, partition.Id));
        ReportAll();
    }

    /// <summary>Tells the controller again where these replicas are, or that they are withdrawn. Does nothing if the metadata records no directories.</summary>
    public void Report(IEnumerable<(Guid TopicId, TopicPartition Id)> replicas)
    {
        foreach (var replica in _hasDirectories ? replicas : [])
        {
            _unreported.Enqueue(replica);
        }

        ReportAll();
    }

    /// <summary>Sends what has not reached the controller yet.</summary>
    public void ReportAll()
    {
        long epoch = brokerEpoch();
        if (!_hasDirectories || epoch < 0 || _unreported.IsEmpty)
        {
            return;
        }

        HashSet<(Guid TopicId, TopicPartition Id)> replicas = [];
        while (_unreported.TryDequeue(out var replica))
        {
            replicas.Add(replica);
        }

        tasks.Start("reporting the directories of replicas", () => ReportAsync(epoch, replicas));
    }

    /// <summary>A report would make the found log the current one.</summary>
    private bool IsDoubted(TopicPartition id, LocalReplicaChanges.ChangedReplica replica) =>
        table.FindTopic(id.Topic, replica.TopicId)?.Find(id.Partition) is null && homes.MayBeOutdated(id, replica.New);

    /// <summary>Only the table still knows the logs of a failed directory, and the controller needs to know about those most of all.</summary>
    private Guid? DirectoryOf(Guid topicId, TopicPartition id)
    {
        var log = logs.Get(id) ?? table.FindTopic(id.Topic, topicId)?.Find(id.Partition)?.Log;
        if (withdrawn.Contains(id))
        {
            bool hasNoLogYet = log is null && !logs.WentOffline(id, topicId) && !withdrawn.Tiered.Contains(id);
            return hasNoLogYet ? WithdrawnReplicas.NoLogYet : KafkaUuid.LostDirectory;
        }

        var moves = logs.Moving.Unreported;
        return log is null || moves.IsStranded(id) ? moves.TargetOf(id) : logs.DirectoryOf(log).Meta?.DirectoryId;
    }

    private async Task ReportAsync(long epoch, IReadOnlyCollection<(Guid TopicId, TopicPartition Id)> replicas)
    {
        var request = new AssignReplicasToDirsRequest
        {
            BrokerId = brokerId,
            BrokerEpoch = epoch,
            Directories =
            [
                .. replicas.Select(replica => (replica.TopicId, replica.Id.Partition, Directory: DirectoryOf(replica.TopicId, replica.Id))).Where(static replica => replica.Directory is not null)
                    .GroupBy(static replica => replica.Directory!.Value).Select(static directory => new AssignReplicasToDirsRequest.DirectoryData
                    {
                        Id = directory.Key,
                        Topics = [.. directory.GroupBy(static replica => replica.TopicId).Select(static topic => new AssignReplicasToDirsRequest.TopicData
                        {
                            TopicId = topic.Key,
                            Partitions = [.. topic.Select(static replica => new AssignReplicasToDirsRequest.PartitionData { PartitionIndex = replica.Partition })],
                        })],
                    }),
            ],
        };
        if (request.Directories.Count == 0)
        {
            return;
        }

        try
        {
            var response = await tasks.UntilStopping(controller.AssignReplicasToDirsAsync(request)).ConfigureAwait(false);
            if (response.ErrorCode == ErrorCode.None)
            {
                _hasWarned = false;
                return;
            }

            LogRefused(NextLevel(), response.ErrorCode);
        }
        catch (Exception failure) when (!tasks.IsStop(failure))
        {
            LogFailed(NextLevel(), failure);
        }

        foreach (var replica in replicas)
        {
            _unreported.Enqueue(replica);
        }
    }

    /// <summary>Reports are repeated every second, and one warning is enough.</summary>
    private LogLevel NextLevel() => Interlocked.Exchange(ref _hasWarned, true) ? LogLevel.Debug : LogLevel.Warning;

    [LoggerMessage(Message = "The controller did not record which log directories hold the partitions: {Error}")]
    private partial void LogRefused(LogLevel level, ErrorCode error);

    [LoggerMessage(Message = "The controller could not be told which log directories hold the partitions; the broker keeps trying")]
    private partial void LogFailed(LogLevel level, Exception failure);
}
