using Barnabas.Broker.Groups;
using Barnabas.Broker.Requests;
using Barnabas.Coordination.Runtime;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Transactions;

/// <summary>
/// WriteTxnMarkers: writes the markers that another broker's coordinator has decided on. v2 adds the transaction.version, which is used to detect a late
/// duplicate. Thread-safe.
/// </summary>
internal sealed class WriteTxnMarkersHandler(MarkerWriter writer) : GroupApiHandler<WriteTxnMarkersRequest, WriteTxnMarkersResponse>
{
    private const sbyte VersionWithEpochs = 2;

    /// <summary>Administrators send it too, to abort a hanging transaction.</summary>
    private protected override WriteTxnMarkersResponse? Authorize(RequestContext context, WriteTxnMarkersRequest request) =>
        context.Has(Right.AlterCluster) || context.May(Right.ClusterAction) ? null : new() { Markers = request.Markers.ConvertAll(Refuse) };

    protected override async Task<WriteTxnMarkersResponse> AnswerAsync(RequestContext context, WriteTxnMarkersRequest request)
    {
        context.Quotas?.Exempt();
        return new() { Markers = [.. await Task.WhenAll(request.Markers.Select(WriteAsync)).ConfigureAwait(false)] };
    }

    private async Task<WriteTxnMarkersResponse.WritableTxnMarkerResult> WriteAsync(WriteTxnMarkersRequest.WritableTxnMarker marker)
    {
        var outcome = new TransactionOutcome(
            new(marker.ProducerId, marker.ProducerEpoch), marker.TransactionResult, marker.CoordinatorEpoch, marker.TransactionVersion >= VersionWithEpochs);
        var topics = await Task.WhenAll(marker.Topics.Select(async topic => new WriteTxnMarkersResponse.WritableTxnMarkerTopicResult
        {
            Name = topic.Name,
            Partitions = [.. await Task.WhenAll(topic.PartitionIndexes.Select(async index => new WriteTxnMarkersResponse.WritableTxnMarkerPartitionResult
            {
                PartitionIndex = index,
                ErrorCode = await writer.WriteAsync(new(topic.Name, index), outcome).ConfigureAwait(false),
            })).ConfigureAwait(false)],
        })).ConfigureAwait(false);
        return new() { ProducerId = marker.ProducerId, Topics = [.. topics] };
    }

    private static WriteTxnMarkersResponse.WritableTxnMarkerResult Refuse(WriteTxnMarkersRequest.WritableTxnMarker marker) => new()
    {
        ProducerId = marker.ProducerId,
        Topics = marker.Topics.ConvertAll(static topic => new WriteTxnMarkersResponse.WritableTxnMarkerTopicResult
        {
            Name = topic.Name,
            Partitions = topic.PartitionIndexes.ConvertAll(
                static index => new WriteTxnMarkersResponse.WritableTxnMarkerPartitionResult { PartitionIndex = index, ErrorCode = ErrorCode.ClusterAuthorizationFailed }),
        }),
    };
}
