using Barnabas.Broker.Controllers;
using Barnabas.Broker.Requests;
using Barnabas.Metadata.Control;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Topics;

/// <summary>ElectLeaders (KIP-183): v1 adds unclean elections (KIP-460); v0 has only preferred ones and no error for the whole request. Thread-safe.</summary>
internal sealed class ElectLeadersHandler(IClusterController controller, TimeProvider time) : ApiHandler<ElectLeadersRequest, ElectLeadersResponse>
{
    private protected override ElectLeadersResponse? Authorize(RequestContext context, ElectLeadersRequest request) =>
        context.May(Right.AlterCluster) ? null : InVersion(Failed(request, Refusals.OfCluster), context.ApiVersion);

    protected override async ValueTask<ElectLeadersResponse?> AnswerAsync(RequestContext context, ElectLeadersRequest request)
    {
        var answer = await ControllerAnswer<ElectLeadersResponse>.AskAsync(() => controller.For(context).ElectLeadersAsync(request), request.TimeoutMs, time).ConfigureAwait(false);
        return InVersion(answer.Response ?? Failed(request, new(answer.Error)), context.ApiVersion);
    }

    private static ElectLeadersResponse Failed(ElectLeadersRequest request, ApiError error) => new()
    {
        ErrorCode = error.Code,
        ReplicaElectionResults = (request.TopicPartitions ?? []).ConvertAll(topic => new ElectLeadersResponse.ReplicaElectionResult
        {
            Topic = topic.Topic,
            PartitionResult = topic.Partitions.ConvertAll(
                partition => new ElectLeadersResponse.PartitionResult { PartitionId = partition, ErrorCode = error.Code, ErrorMessage = error.Message }),
        }),
    };

    private static ElectLeadersResponse InVersion(ElectLeadersResponse response, short version)
    {
        if (version == 0)
        {
            response.ErrorCode = default;
        }

        return response;
    }
}
