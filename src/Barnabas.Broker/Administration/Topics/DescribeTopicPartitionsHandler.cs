using Barnabas.Broker.Configuration;
using Barnabas.Broker.Listeners;
using Barnabas.Broker.Requests;
using Barnabas.Metadata;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Topics;

/// <summary>
/// DescribeTopicPartitions (KIP-966): lists topics by name, with at most <c>max.request.partition.size.limit</c> partitions in a response. A cursor tells where
/// the next response starts. Thread-safe.
/// </summary>
internal sealed class DescribeTopicPartitionsHandler(Func<MetadataImage> image, Func<BrokerConfiguration> configuration)
    : ApiHandler<DescribeTopicPartitionsRequest, DescribeTopicPartitionsResponse>
{
    /// <summary>Needs DESCRIBE on each topic, which is checked with the topic. A list of all topics leaves the others out.</summary>
    private protected override DescribeTopicPartitionsResponse? Authorize(RequestContext context, DescribeTopicPartitionsRequest request) => null;

    protected override ValueTask<DescribeTopicPartitionsResponse?> AnswerAsync(RequestContext context, DescribeTopicPartitionsRequest request)
    {
        if (IsMalformed(request))
        {
            return new(Refused(request));
        }

        var current = image();
        var view = new ListenerView(current.Cluster, context.Connection.ListenerName);
        bool isForAll = request.Topics.Count == 0;
        int limit = Math.Max(1, Math.Min(request.ResponsePartitionLimit, configuration().MaxRequestPartitionSizeLimit));
        var response = new DescribeTopicPartitionsResponse();
        List<string> names = [.. isForAll ? FirstVisible(context, request, current, limit) : Requested(request)];
        var refused = isForAll ? [] : context.TakeRefused(names, Right.DescribeTopic, static name => name);
        foreach (string name in names)
        {
            if (limit == 0)
            {
                response.NextCursor = new() { TopicName = name, PartitionIndex = 0 };
                break;
            }

            if (current.Topics.Find(name) is not { } topic)
            {
                if (!isForAll)
                {
                    response.Topics.Add(Missing(name));
                }

                continue;
            }

            int start = name == request.Cursor?.TopicName ? request.Cursor.PartitionIndex : 0;
            int end = (int)Math.Min(topic.Partitions.Length, (long)start + limit);
            response.Topics.Add(Describe(topic, start, end, view));
            if (end < topic.Partitions.Length)
            {
                response.NextCursor = new() { TopicName = name, PartitionIndex = end };
                break;
            }

            limit -= Math.Max(0, end - start);
        }

        response.Topics.ForEach(topic => topic.TopicAuthorizedOperations = context.OperationsOnTopic(topic.Name!));
        refused.ForEach(name => response.Topics.Add(new() { ErrorCode = ErrorCode.TopicAuthorizationFailed, Name = name }));
        return new(response);
    }

    private static bool IsMalformed(DescribeTopicPartitionsRequest request) => request.Cursor is { } cursor
        && (cursor.PartitionIndex < 0 || (request.Topics.Count > 0 && !request.Topics.Exists(topic => topic.Name == cursor.TopicName)));

    private static IEnumerable<string> Requested(DescribeTopicPartitionsRequest request) => request.Topics
        .Select(static topic => topic.Name)
        .Where(name => IsFromCursorOn(request, name))
        .Distinct(StringComparer.Ordinal)
        .Order(StringComparer.Ordinal);

    /// <summary>Sorts only the names that a page needs: the cursor's topic may have no partition left, and one more begins the next page.</summary>
    private static IEnumerable<string> FirstVisible(RequestContext context, DescribeTopicPartitionsRequest request, MetadataImage current, int limit) =>
        current.Topics.ByName.Keys
            .Where(name => IsFromCursorOn(request, name) && context.Has(Right.DescribeTopic, name))
            .Order(StringComparer.Ordinal)
            .Take(int.CreateSaturating(limit + 2L));

    private static bool IsFromCursorOn(DescribeTopicPartitionsRequest request, string name) =>
        request.Cursor is not { } cursor || string.CompareOrdinal(name, cursor.TopicName) >= 0;

    private static DescribeTopicPartitionsResponse.DescribeTopicPartitionsResponseTopic Describe(TopicImage topic, int start, int end, ListenerView view)
    {
        var response = new DescribeTopicPartitionsResponse.DescribeTopicPartitionsResponseTopic
        {
            Name = topic.Name,
            TopicId = topic.Id,
            IsInternal = TopicName.IsInternal(topic.Name),
        };
        for (int index = start; index < end; index++)
        {
            var partition = topic.Partitions[index];
            response.Partitions.Add(new()
            {
                PartitionIndex = index,
                LeaderId = view.IsAlive(partition.Leader) ? partition.Leader : PartitionRegistration.NoLeader,
                LeaderEpoch = partition.LeaderEpoch,
                ReplicaNodes = [.. partition.Replicas],
                IsrNodes = [.. partition.Isr],
                EligibleLeaderReplicas = [.. partition.EligibleLeaderReplicas],
                LastKnownElr = [.. partition.LastKnownElr],
                OfflineReplicas = view.OfflineReplicas(partition),
            });
        }

        return response;
    }

    private static DescribeTopicPartitionsResponse.DescribeTopicPartitionsResponseTopic Missing(string name) => new()
    {
        ErrorCode = TopicName.Fault(name) is null ? ErrorCode.UnknownTopicOrPartition : ErrorCode.InvalidTopicException,
        Name = name,
        IsInternal = TopicName.IsInternal(name),
    };

    private static DescribeTopicPartitionsResponse Refused(DescribeTopicPartitionsRequest request)
    {
        var response = new DescribeTopicPartitionsResponse();
        foreach (var topic in request.Topics)
        {
            response.Topics.Add(new() { ErrorCode = ErrorCode.InvalidRequest, Name = topic.Name });
        }

        return response;
    }
}
