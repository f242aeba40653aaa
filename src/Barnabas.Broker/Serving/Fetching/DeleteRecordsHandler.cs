using Barnabas.Broker.Partitions;
using Barnabas.Broker.Requests;
using Barnabas.Metadata;
using Barnabas.Metadata.Control;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Rules;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using PartitionResult = Barnabas.Protocol.Messages.DeleteRecordsResponse.DeleteRecordsPartitionResult;

namespace Barnabas.Broker.Fetching;

/// <summary>DeleteRecords (KIP-107): moves the log start offset, on all replicas; -1 means up to the high watermark. Thread-safe.</summary>
internal sealed class DeleteRecordsHandler(PartitionTable partitions) : ApiHandler<DeleteRecordsRequest, DeleteRecordsResponse>
{
    private const long NoLowWatermark = -1;

    internal Func<MetadataImage> Image { get; init; } = static () => MetadataImage.Empty;

    /// <summary>Needs DELETE on each topic, which is checked with the topic.</summary>
    private protected override DeleteRecordsResponse? Authorize(RequestContext context, DeleteRecordsRequest request) => null;

    protected override async ValueTask<DeleteRecordsResponse?> AnswerAsync(RequestContext context, DeleteRecordsRequest request)
    {
        var response = new DeleteRecordsResponse();
        List<(Partition Partition, PartitionResult Result)> replicated = [];
        foreach (var topic in request.Topics)
        {
            var results = new DeleteRecordsResponse.DeleteRecordsTopicResult { Name = topic.Name };
            bool isAllowed = context.May(Right.DeleteTopic, topic.Name);
            foreach (var asked in topic.Partitions)
            {
                var result = new PartitionResult { PartitionIndex = asked.PartitionIndex, LowWatermark = NoLowWatermark };
                results.Partitions.Add(result);
                if (!isAllowed)
                {
                    result.ErrorCode = ErrorCode.TopicAuthorizationFailed;
                }
                else if (Delete(topic.Name, asked, result) is { IsReplicated: true } partition)
                {
                    replicated.Add((partition, result));
                }
            }

            response.Topics.Add(results);
        }

        // All start offsets have moved before any follower is hurried, so that one fetch tells it of all. The waits begin together, and so share one deadline.
        var limit = TimeSpan.FromMilliseconds(Math.Max(request.TimeoutMs, 0));
        var waits = replicated.ConvertAll(deleted => deleted.Partition.WhenDeletedAsync(
            Math.Min(deleted.Result.LowWatermark, deleted.Partition.Log.DeletedBelow), limit));
        for (int i = 0; i < waits.Count; i++)
        {
            var (error, lowWatermark) = await waits[i].ConfigureAwait(false);
            replicated[i].Result.ErrorCode = error;
            replicated[i].Result.LowWatermark = lowWatermark;
        }

        return response;
    }

    protected override bool MayWaitForDisk(RequestContext context, DeleteRecordsRequest request) => true;

    /// <summary>Moves the leader's log start offset, and fills in the result. Returns the partition, or null after an error.</summary>
    private Partition? Delete(string topic, DeleteRecordsRequest.DeleteRecordsPartition asked, PartitionResult result)
    {
        if (TopicName.IsInternal(topic) || TieringGuards.CheckDeletion(Image(), topic).IsFailure)
        {
            result.ErrorCode = ErrorCode.InvalidTopicException;
            return null;
        }

        MetadataImage image = Image();
        if (image.Topics.Find(topic) is { } known && TopicRules.Of(image).CheckRecordDeletion(TopicShape.Of(image, known)).IsFailure)
        {
            result.ErrorCode = ErrorCode.PolicyViolation;
            return null;
        }

        result.ErrorCode = partitions.Find(topic, asked.PartitionIndex, out var partition);
        if (partition is null)
        {
            return null;
        }

        if (partition.Log.Activity.IsStalled)
        {
            result.ErrorCode = ErrorCode.KafkaStorageError;
            return null;
        }

        var (error, lowWatermark) = partition.DeleteRecordsBefore(asked.Offset);
        error = error == ErrorCode.None ? partition.Log.Retention.SyncStart() : error;
        result.ErrorCode = error;
        result.LowWatermark = error == ErrorCode.None ? lowWatermark : NoLowWatermark;
        return error == ErrorCode.None ? partition : null;
    }
}
