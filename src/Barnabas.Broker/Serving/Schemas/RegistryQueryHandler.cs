using Barnabas.Broker.Requests;
using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;

namespace Barnabas.Broker.Schemas;

/// <summary>
/// Answers DescribeCluster requests that carry a <see cref="RegistryQuery"/>, and passes on the others. A query can name any principal, so it needs
/// CLUSTER_ACTION and is accepted only on the inter-broker listener. Thread-safe.
/// </summary>
internal sealed class RegistryQueryHandler(IApiHandler describeCluster, string listenerName, Func<RegistryQuery, Task<RegistryReply>> answer) : IApiHandler
{
    public ApiKey Key => describeCluster.Key;

    public short LowestVersion => describeCluster.LowestVersion;

    public short HighestVersion => describeCluster.HighestVersion;

    public ValueTask<IResponse?> HandleAsync(RequestContext context, ReadOnlyMemory<byte> body) =>
        RegistryQuery.Of(RequestBody.Decode<DescribeClusterRequest>(body, context.ApiVersion, context.Memory)) is { } query
            ? AnswerAsync(context, query)
            : describeCluster.HandleAsync(context, body);

    private async ValueTask<IResponse?> AnswerAsync(RequestContext context, RegistryQuery query)
    {
        if (context.Connection.ListenerName != listenerName || !context.May(Right.ClusterAction))
        {
            return new RegistryReply(ErrorCode.ClusterAuthorizationFailed, "brokers need CLUSTER_ACTION, and must use the inter-broker listener").ToResponse();
        }

        context.Quotas?.Exempt();
        context.ReleaseBody();
        return (await answer(query).ConfigureAwait(false)).ToResponse();
    }
}
