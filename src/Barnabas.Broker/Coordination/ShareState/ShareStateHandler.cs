using Barnabas.Broker.Requests;
using Barnabas.Broker.ShareState.Apis;
using Barnabas.Coordination.ShareState;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Wire;

namespace Barnabas.Broker.ShareState;

/// <summary>Serves one of the five state APIs, which only brokers call. Each partition of a request goes to its own coordinator. Thread-safe.</summary>
internal sealed class ShareStateHandler<TOperation, TRequest, TResponse>(ShareStateApi<TOperation, TRequest, TResponse> api, ShareCoordinator coordinator)
    : ApiHandler<TRequest, TResponse>
    where TOperation : ShareStateOperation
    where TRequest : class, IRequest<TResponse>, IMessageType<TRequest>, new()
    where TResponse : class, IResponse, IMessageType<TResponse>, new()
{
    private protected override TResponse? Authorize(RequestContext context, TRequest request)
    {
        if (context.May(Right.ClusterAction))
        {
            return null;
        }

        var refusal = ShareStateResult.Of(ErrorCode.ClusterAuthorizationFailed);
        return Respond(api.OperationsOf(request).SelectMany(static topic => topic).Select(operation => ResultOf(operation, refusal)));
    }

    protected override async ValueTask<TResponse?> AnswerAsync(RequestContext context, TRequest request)
    {
        var topics = api.OperationsOf(request);
        context.ReleaseBody();

        // Kafka responds with no results at all to a request without a group, or with a topic without partitions.
        if (topics.Exists(static topic => topic is [] or [{ Key.GroupId: "" }, ..]))
        {
            return new();
        }

        return Respond(await Task.WhenAll(topics.SelectMany(static topic => topic).Select(RunAsync)).ConfigureAwait(false));
    }

    private static PartitionResult ResultOf(TOperation operation, ShareStateResult result) => new(operation.Key.TopicId, operation.Key.Partition, result);

    private async Task<PartitionResult> RunAsync(TOperation operation) =>
        ResultOf(operation, await coordinator.RunAsync(coordinator.PartitionOf(operation.Key), operation).ConfigureAwait(false));

    private TResponse Respond(IEnumerable<PartitionResult> results) => api.ResponseOf(results.GroupBy(static result => result.TopicId));
}
