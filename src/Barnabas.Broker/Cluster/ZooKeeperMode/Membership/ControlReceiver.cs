using Barnabas.Broker.Partitions;
using Barnabas.Broker.Requests;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Storage.Management;
using Barnabas.Storage.Records;

namespace Barnabas.Broker.ZooKeeperMode.Membership;

/// <summary>
/// Handles LeaderAndIsr, UpdateMetadata and StopReplica. A controller writes to ZooKeeper before it sends them, so the broker takes its roles from there, and
/// responds when it has done so. Thread-safe.
/// </summary>
internal sealed class ControlReceiver(int brokerId, BrokerLoop loop, LogManager logs, RetainedLogs retained, WithdrawnReplicas withdrawn)
{
    /// <summary>The lowest versions are those of Kafka 2.8, the first with topic ids.</summary>
    public IApiHandler[] Handlers =>
    [
        new ControlHandler<LeaderAndIsrRequest, LeaderAndIsrResponse>(5, AnswerAsync, static error => new() { ErrorCode = error }),
        new ControlHandler<UpdateMetadataRequest, UpdateMetadataResponse>(7, AnswerAsync, static error => new() { ErrorCode = error }),
        new ControlHandler<StopReplicaRequest, StopReplicaResponse>(3, AnswerAsync, static error => new() { ErrorCode = error }),
    ];

    public async Task<UpdateMetadataResponse> AnswerAsync(UpdateMetadataRequest request) =>
        new() { ErrorCode = await ObeyAsync(request.ControllerEpoch, request.BrokerEpoch, request.IsKRaftController, []).ConfigureAwait(false) };

    public async Task<LeaderAndIsrResponse> AnswerAsync(LeaderAndIsrRequest request)
    {
        ErrorCode error = await ObeyAsync(request.ControllerEpoch, request.BrokerEpoch, request.IsKRaftController, []).ConfigureAwait(false);
        return new()
        {
            ErrorCode = error,
            Topics = request.TopicStates.ConvertAll(topic => new LeaderAndIsrResponse.LeaderAndIsrTopicError
            {
                TopicId = topic.TopicId,
                PartitionErrors = topic.PartitionStates.ConvertAll(partition => new LeaderAndIsrResponse.LeaderAndIsrPartitionError
                {
                    PartitionIndex = partition.PartitionIndex,
                    ErrorCode = error == ErrorCode.None && IsLost(new(topic.TopicName, partition.PartitionIndex)) ? ErrorCode.KafkaStorageError : error,
                }),
            }),
        };
    }

    public async Task<StopReplicaResponse> AnswerAsync(StopReplicaRequest request)
    {
        var named = request.TopicStates.SelectMany(
            static topic => topic.PartitionStates, static (topic, partition) => (Id: new TopicPartition(topic.TopicName, partition.PartitionIndex), partition.DeletePartition)).ToList();
        TopicPartition[] deleted = [.. named.Where(static partition => partition.DeletePartition).Select(static partition => partition.Id)];
        ErrorCode error = await ObeyAsync(request.ControllerEpoch, request.BrokerEpoch, request.IsKRaftController, deleted).ConfigureAwait(false);
        return new()
        {
            ErrorCode = error,
            PartitionErrors = named.ConvertAll(partition =>
                new StopReplicaResponse.StopReplicaPartitionError { TopicName = partition.Id.Topic, PartitionIndex = partition.Id.Partition, ErrorCode = error }),
        };
    }

    private bool IsLost(TopicPartition id) => withdrawn.Contains(id) || IsOnFailedDisk(id);

    private bool IsOnFailedDisk(TopicPartition id) => logs.Get(id) is { } log
        ? !logs.DirectoryOf(log).IsOnline
        : logs.Directories.Any(static directory => !directory.IsOnline) && loop.Feed.Image.Topics.Partition(id.Topic, id.Partition)?.Replicas.Contains(brokerId) == true;

    private Task<ErrorCode> ObeyAsync(int controllerEpoch, long brokerEpoch, bool isOfQuorum, TopicPartition[] deleted) => loop.RunAsync(async () =>
    {
        if (controllerEpoch < loop.Store.Reader.ControllerEpoch)
        {
            return ErrorCode.StaleControllerEpoch;
        }

        // A KRaft controller sends the broker epoch that it assigned itself, and admits the broker through its log.
        if (!isOfQuorum && brokerEpoch >= 0 && brokerEpoch < loop.Presence.Epoch)
        {
            return ErrorCode.StaleBrokerEpoch;
        }

        loop.IsAdmitted |= !isOfQuorum;
        if (deleted.Length > 0)
        {
            await loop.Feed.RunAsync(() => Array.ForEach(deleted, id => retained.Delete(id, loop.Feed.Image.Topics))).ConfigureAwait(false);
        }

        return ErrorCode.None;
    });
}
