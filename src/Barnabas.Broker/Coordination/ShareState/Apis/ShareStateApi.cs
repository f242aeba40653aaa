using Barnabas.Coordination.ShareState;
using Barnabas.Network.Brokers;
using Barnabas.Protocol.Wire;

namespace Barnabas.Broker.ShareState.Apis;

/// <summary>
/// Converts between operations and the messages of a state API, in both directions. All five list topics with their partitions for one group, but each has
/// message classes of its own. Stateless.
/// </summary>
internal abstract class ShareStateApi<TOperation, TRequest, TResponse> : IShareStateApi
    where TOperation : ShareStateOperation
    where TRequest : class, IRequest<TResponse>
    where TResponse : class, IResponse, IMessageType<TResponse>, new()
{
    public async Task<List<PartitionResult>> SendAsync(BrokerLink link, IReadOnlyList<ShareStateOperation> operations, CancellationToken cancellation)
    {
        var request = RequestOf(operations[0].Key.GroupId, operations.Cast<TOperation>().GroupBy(static operation => operation.Key.TopicId));
        using var answer = await link.AskAsync<TResponse>(request.ApiKey, _ => request, cancellation).ConfigureAwait(false);
        return [.. ResultsOf(answer.Response)];
    }

    /// <summary>Returns a list for each topic of the request.</summary>
    public abstract List<List<TOperation>> OperationsOf(TRequest request);

    public abstract TResponse ResponseOf(IEnumerable<IGrouping<Guid, PartitionResult>> topics);

    protected abstract TRequest RequestOf(string groupId, IEnumerable<IGrouping<Guid, TOperation>> topics);

    protected abstract IEnumerable<PartitionResult> ResultsOf(TResponse response);
}
