using System.ComponentModel;
using Barnabas.Broker.Partitions;
using Barnabas.Broker.Requests;
using Barnabas.Metadata;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Offsets;

/// <summary>DeleteRecords (KIP-107): moves the log start offset, on all replicas; -1 means up to the high watermark. Thread-safe.</summary>
[Obsolete(InternalUse.Message, DiagnosticId = InternalUse.DiagnosticId), EditorBrowsable(EditorBrowsableState.Never)]
public sealed class DeleteRecordsHandler(PartitionTable partitions) : ApiHandler<DeleteRecordsRequest, DeleteRecordsResponse>
{
    private const long NoLowWatermark = -1;

    /// <summary>Needs DELETE on each topic, which is checked with the topic.</summary>
    private protected override DeleteRecordsResponse? Authorize(RequestContext context, DeleteRecordsRequest request) => null;

    protected override async ValueTask<DeleteRecordsResponse?> AnswerAsync(RequestContext context, DeleteRecordsRequest request)
    {
        var limit = TimeSpan.FromMilliseconds(Math.Max(request.TimeoutMs, 0));
        var response = new DeleteRecordsResponse();
        foreach (var topic in request.Topics)
        {
            var result = new DeleteRecordsResponse.DeleteRecordsTopicResult { Name = topic.Name };
            bool isAllowed = context.May(Right.DeleteTopic, topic.Name);
            foreach (var asked in topic.Partitions)
            {
                var (error, lowWatermark) = isAllowed
                    ? await DeleteAsync(topic.Name, asked, limit).ConfigureAwait(false)
                    : (ErrorCode.TopicAuthorizationFailed, NoLowWatermark);
                result.Partitions.Add(new() { PartitionIndex = asked.PartitionIndex, ErrorCode = error, LowWatermark = lowWatermark });
            }

            response.Topics.Add(result);
        }

        return response;
    }

    protected override bool MayWaitForDisk(RequestContext context, DeleteRecordsRequest request) => true;

    private async ValueTask<(ErrorCode Error, long LowWatermark)> DeleteAsync(string topic, DeleteRecordsRequest.DeleteRecordsPartition asked, TimeSpan limit)
    {
        if (TopicName.IsInternal(topic))
        {
            return (ErrorCode.InvalidTopicException, NoLowWatermark);
        }

        var error = partitions.Find(topic, asked.PartitionIndex, out var partition);
        if (partition is null)
        {
            return (error, NoLowWatermark);
        }

        var deleted = partition.DeleteRecordsBefore(asked.Offset);
        return deleted.Error == ErrorCode.None && partition.IsReplicated
            ? await partition.WhenDeletedAsync(deleted.LowWatermark, limit).ConfigureAwait(false)
            : deleted;
    }
}
