using Barnabas.Protocol.Apis;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;

namespace Barnabas.Broker.Requests;

/// <summary>
/// Dispatches the DescribeCluster requests that carry a <see cref="TaggedQuery"/>, and passes on the others. Thread-safe.
/// </summary>
internal sealed class TaggedQueryHandler(
    IApiHandler describeCluster, string interBrokerListener, IEnumerable<TaggedQuery> queries) : IApiHandler
{
    private const string OnlyBrokers = "brokers need CLUSTER_ACTION, and must use the inter-broker listener";

    private readonly Dictionary<int, TaggedQuery> _queries = queries.ToDictionary(static query => query.Tag);

    public ApiKey Key => describeCluster.Key;

    public short LowestVersion => describeCluster.LowestVersion;

    public short HighestVersion => describeCluster.HighestVersion;

    public ValueTask<IResponse?> HandleAsync(RequestContext context, ReadOnlyMemory<byte> body)
    {
        var request = RequestBody.Decode<DescribeClusterRequest>(body, context.ApiVersion, context.Memory);
        foreach (RawTaggedField field in request.UnknownTaggedFields ?? [])
        {
            if (_queries.TryGetValue(field.Tag, out TaggedQuery? query))
            {
                return AnswerAsync(query, context, request);
            }
        }

        return describeCluster.HandleAsync(context, body);
    }

    private ValueTask<IResponse?> AnswerAsync(TaggedQuery query, RequestContext context, DescribeClusterRequest request)
    {
        if (query is BrokerQuery restricted)
        {
            if (context.Connection.ListenerName != interBrokerListener || !context.May(Right.ClusterAction))
            {
                return new ValueTask<IResponse?>(restricted.Refuse(OnlyBrokers));
            }

            context.Quotas?.Exempt();
        }

        return query.AnswerAsync(context, request);
    }
}
