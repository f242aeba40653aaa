using Barnabas.Broker.Background;
using Barnabas.Broker.Configuration;
using Barnabas.Broker.Coordinators;
using Barnabas.Broker.Partitions;
using Barnabas.Coordination.Runtime;
using Barnabas.Coordination.ShareState;
using Barnabas.Metadata;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using Barnabas.Threading;
using Microsoft.Extensions.Logging;
using static Barnabas.Broker.Configuration.Definitions.SharingConfigs;

namespace Barnabas.Broker.ShareState;

/// <summary>The share coordinators of this broker, which keep their records in <c>__share_group_state</c>.</summary>
internal sealed partial class ShareCoordinator : HostedCoordinator<ShareStateShard>
{
    private readonly PartitionTable _partitions;
    private readonly ShareStateMetrics _metrics;
    private readonly Action<Action> _offload;
    private readonly NodeTasks _tasks;
    private readonly ILogger _logger;

    public ShareCoordinator(
        int brokerId,
        PartitionTable partitions,
        BrokerConfiguration configuration,
        ShareStateMetrics metrics,
        Threads threads,
        NodeTasks tasks,
        ILogger logger)
        : base(brokerId, TopicName.ShareGroupState, partitions, () => configuration.Get(ShareCoordinatorStateTopicNumPartitions))
    {
        _partitions = partitions;
        _metrics = metrics;
        _tasks = tasks;
        _logger = logger;
        int threadCount = configuration.Get(ShareCoordinatorThreads);
        _offload = threads.Pool("share coordinator", () => threadCount);
        WriteTimeout = TimeSpan.FromMilliseconds(configuration.Get(ShareCoordinatorWriteTimeoutMs));
        ShareStateSettings settings = new()
        {
            UpdatesPerSnapshot = configuration.Get(ShareCoordinatorSnapshotUpdateRecordsPerSnapshot),
            ColdSnapshotIntervalMs = configuration.Get(ShareCoordinatorColdPartitionSnapshotIntervalMs),
            PruneIntervalMs = configuration.Get(ShareCoordinatorStateTopicPruneIntervalMs),
            PrunesEarly = !configuration.IsSet(ShareCoordinatorColdPartitionSnapshotIntervalMs)
                && !configuration.IsSet(ShareCoordinatorStateTopicPruneIntervalMs),
        };
        Runtime = new(
            index => new(settings, (shard, offset) => tasks.Start("pruning the share state", () => PruneAsync(index, shard, offset))),
            ShareStateRecords.Codec,
            new()
            {
                LoadBufferSize = configuration.Get(ShareCoordinatorLoadBufferSize),
                CommitTimeoutMs = (int)WriteTimeout.TotalMilliseconds,
                Compression = (CompressionCodec)configuration.Get(ShareCoordinatorStateTopicCompressionCodec),
                RunElsewhere = _offload,
                Loaded = metrics.OnLoaded,
                Answers = threads,
            },
            tasks.Time,
            logger);
    }

    /// <summary>How long an operation waits for its record to be replicated.</summary>
    public TimeSpan WriteTimeout { get; }

    protected override CoordinatorRuntime<ShareStateShard> Runtime { get; }

    public int PartitionOf(SharePartitionKey key) => PartitionOf(key.ToString());

    /// <summary>Runs an operation once, on the coordinator of a partition of <c>__share_group_state</c>.</summary>
    public async Task<ShareStateResult> RunAsync(int partition, ShareStateOperation operation)
    {
        long started = _tasks.Time.GetTimestamp();
        var answer = await Runtime.AskLoadedAsync<ShareStateResult>(partition, (shard, decision, reply) => shard.Run(decision, operation, reply))
            .ConfigureAwait(false);
        if (operation is ShareStateOperation.Write)
        {
            _metrics.OnWritten(_tasks.Time.GetElapsedTime(started));
        }

        return answer.Response ?? ShareStateResult.Of(answer.Error);
    }

    protected override void Apply(MetadataChange change)
    {
        var topics = change.Image.Topics;
        if (change.Delta.Topics is not { } delta || topics.Find(TopicName.ShareGroupState) is null)
        {
            return;
        }

        // Most changes are of leaders and ISRs, which do not concern the shards.
        List<string> grown =
        [
            .. from changed in delta.ChangedTopics.Values
               let topic = topics.Find(changed.Id)
               where topic is not null && topic.Partitions.Length != changed.Image?.Partitions.Length
               select topic.Name,
        ];
        if (grown.Count > 0 || delta.DeletedTopics.Count > 0)
        {
            ImageTopicCatalog catalog = new(change.Image.Provenance.LastOffset, topics);
            Runtime.ChangeTopics(new(catalog, grown, [.. delta.DeletedTopics.Values.Select(ImageTopicCatalog.Of)]));
        }
    }

    private async Task PruneAsync(int index, ShareStateShard shard, long offset)
    {
        if (_partitions.Find(TopicName.ShareGroupState, index, out var partition) != ErrorCode.None || offset <= partition!.Log.LogStartOffset)
        {
            return;
        }

        // Otherwise a power failure could keep the deletion, and lose the snapshots that replace the deleted records.
        var flushed = await partition.Log.Flusher.FlushAsync().ConfigureAwait(false);
        var pruned = new Completion(_tasks.Threads);
        _offload(() =>
        {
            try
            {
                // A successor that is still loading must not see the start of the log move.
                var error = flushed == ErrorCode.None && Runtime.EpochOf(index, shard) is not null ? partition.DeleteRecordsBefore(offset).Error : flushed;
                if (error != ErrorCode.None)
                {
                    LogNotPruned(_logger, null, index, offset, error);
                }
            }
            catch (Exception failure)
            {
                LogNotPruned(_logger, failure, index, offset, ErrorCode.UnknownServerError);
            }

            pruned.Complete();
        });
        await pruned.Task.ConfigureAwait(false);
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The outdated records of __share_group_state-{Partition} below offset {Offset} could not be deleted ({Error}), so it keeps growing. "
            + "Check its disk, and that the topic has cleanup.policy=delete")]
    private static partial void LogNotPruned(ILogger logger, Exception? failure, int partition, long offset, ErrorCode error);
}
