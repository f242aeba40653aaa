using Barnabas.Broker.Controllers;
using Barnabas.Broker.Requests;
using Barnabas.Metadata.Control;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Topics;

/// <summary>AlterPartitionReassignments (KIP-455): v1 can forbid changing the replication factor (KIP-860). Thread-safe.</summary>
internal sealed class AlterPartitionReassignmentsHandler(IClusterController controller, TimeProvider time)
    : ApiHandler<AlterPartitionReassignmentsRequest, AlterPartitionReassignmentsResponse>
{
    private protected override AlterPartitionReassignmentsResponse? Authorize(RequestContext context, AlterPartitionReassignmentsRequest request) =>
        context.May(Right.AlterCluster) ? null : Failed(request, Refusals.OfCluster);

    protected override async ValueTask<AlterPartitionReassignmentsResponse?> AnswerAsync(RequestContext context, AlterPartitionReassignmentsRequest request)
    {
        var answer = await ControllerAnswer<AlterPartitionReassignmentsResponse>.AskAsync(
            () => controller.For(context).AlterPartitionReassignmentsAsync(request), request.TimeoutMs, time).ConfigureAwait(false);
        return answer.Response ?? Failed(request, new(answer.Error));
    }

    private static AlterPartitionReassignmentsResponse Failed(AlterPartitionReassignmentsRequest request, ApiError error) => new()
    {
        ErrorCode = error.Code,
        ErrorMessage = error.Message,
        Responses = request.Topics.ConvertAll(topic => new AlterPartitionReassignmentsResponse.ReassignableTopicResponse
        {
            Name = topic.Name,
            Partitions = topic.Partitions.ConvertAll(partition => new AlterPartitionReassignmentsResponse.ReassignablePartitionResponse
            {
                PartitionIndex = partition.PartitionIndex,
                ErrorCode = error.Code,
                ErrorMessage = error.Message,
            }),
        }),
    };
}
