using Barnabas.Broker.Changes;
using Barnabas.Broker.Configuration.Definitions;
using Barnabas.Broker.Controllers;
using Barnabas.Broker.Peers;
using Barnabas.Broker.Requests;
using Barnabas.Metadata.Control;
using Barnabas.Metadata.Images;
using Barnabas.Network.Brokers;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Storage.Records;

namespace Barnabas.Broker.Sharing.DeadLetters;

/// <summary>Creates dead-letter topics and produces to them with acks=all, on this broker or another. Thread-safe.</summary>
internal sealed class DeadLetterTopics(
    int brokerId,
    string listenerName,
    LocalRequests local,
    PeerLinks peers,
    LeaderMoves leaders,
    IActiveController controller,
    ChangeLog changes,
    Func<MetadataImage> image,
    TimeProvider time)
{
    /// <summary>How long the controller or a leader may take.</summary>
    public const int TimeoutMs = 5_000;

    /// <summary>If this succeeds, the topic is in the metadata.</summary>
    public async Task<ApiError> CreateAsync(string topic, IReadOnlyDictionary<string, string> settings)
    {
        CreateTopicsRequest request = new()
        {
            TimeoutMs = TimeoutMs,
            Topics =
            [
                new()
                {
                    Name = topic,
                    NumPartitions = -1,
                    ReplicationFactor = -1,
                    Configs =
                    [
                        new() { Name = TopicConfigs.ErrorsDeadLetterQueueGroupEnable.Name, Value = "true" },
                        new() { Name = TopicConfigs.MessageTimestampType.Name, Value = "CreateTime" },
                        .. settings.Select(static pair => new CreateTopicsRequest.CreatableTopicConfig { Name = pair.Key, Value = pair.Value }),
                    ],
                },
            ],
        };
        var answer = await ControllerAnswer<CreateTopicsResponse>.AskAsync(
            () => changes.CreateTopicsAsync(controller, client: null, request), TimeoutMs, time).ConfigureAwait(false);
        return answer.Response?.Topics is not [var created] ? new(ErrorCode.RequestTimedOut, "No controller has responded.")
            : created.ErrorCode == ErrorCode.TopicAlreadyExists ? ApiError.None
            : new(created.ErrorCode, created.ErrorMessage);
    }

    /// <summary>Writes by topic id if the leader can, so that nothing reaches a new topic of the same name that has not been checked.</summary>
    public async Task<ApiError> ProduceAsync(TopicImage topic, int partition, ReadOnlyMemory<byte> batch)
    {
        ProduceRequest request = new()
        {
            Acks = -1,
            TimeoutMs = TimeoutMs,
            TopicData = [new() { Name = topic.Name, TopicId = topic.Id, PartitionData = [new() { Index = partition, Records = new(batch) }] }],
        };
        int leader = topic.Partitions[partition].Leader;
        if (leader == brokerId)
        {
            return ErrorOf((ProduceResponse)await local.AskAsync(listenerName, request, short.MaxValue).ConfigureAwait(false));
        }

        MetadataImage seen = image();
        if (peers.To(leader, seen.Cluster) is not { } link)
        {
            return new(ErrorCode.LeaderNotAvailable, "The partition has no leader. Start the brokers that have its replicas.");
        }

        try
        {
            using var answer = await leaders.AskAsync(
                leader,
                seen,
                [new TopicPartition(topic.Name, partition)],
                ending => link.AskAsync<ProduceResponse>(ApiKey.Produce, _ => request, ending),
                CancellationToken.None).ConfigureAwait(false);
            return ErrorOf(answer.Response);
        }
        catch (Exception failure) when (failure is BrokerLinkException or ObjectDisposedException)
        {
            return new(ErrorCode.NetworkException, $"Broker {leader} did not respond: {failure.Message}");
        }
    }

    private static ApiError ErrorOf(ProduceResponse response) => response.Responses switch
    {
        [{ PartitionResponses: [{ ErrorCode: ErrorCode.TopicAuthorizationFailed }] }] =>
            new(ErrorCode.TopicAuthorizationFailed, "The brokers' principal needs Write on the topic."),
        [{ PartitionResponses: [var result] }] => new(result.ErrorCode, result.ErrorMessage),
        _ => new(ErrorCode.UnknownServerError, "The leader's response does not name the partition."),
    };
}
