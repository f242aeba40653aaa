using Barnabas.Broker.Controllers;
using Barnabas.Broker.Requests;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Topics;

/// <summary>ListPartitionReassignments (KIP-455). Thread-safe.</summary>
internal sealed class ListPartitionReassignmentsHandler(IClusterController controller, TimeProvider time)
    : ApiHandler<ListPartitionReassignmentsRequest, ListPartitionReassignmentsResponse>
{
    private protected override ListPartitionReassignmentsResponse? Authorize(RequestContext context, ListPartitionReassignmentsRequest request) =>
        context.May(Right.DescribeCluster) ? null : new()
        {
            ErrorCode = ErrorCode.ClusterAuthorizationFailed,
            ErrorMessage = Refusals.OfCluster.Message,
            Topics = (request.Topics ?? []).ConvertAll(static topic => new ListPartitionReassignmentsResponse.OngoingTopicReassignment
            {
                Name = topic.Name,
                Partitions = topic.PartitionIndexes.ConvertAll(static index => new ListPartitionReassignmentsResponse.OngoingPartitionReassignment { PartitionIndex = index }),
            }),
        };

    protected override async ValueTask<ListPartitionReassignmentsResponse?> AnswerAsync(RequestContext context, ListPartitionReassignmentsRequest request)
    {
        var answer = await ControllerAnswer<ListPartitionReassignmentsResponse>.AskAsync(
            () => controller.For(context).ListPartitionReassignmentsAsync(request), request.TimeoutMs, time).ConfigureAwait(false);
        return answer.Response ?? new() { ErrorCode = answer.Error, ErrorMessage = null };
    }
}
