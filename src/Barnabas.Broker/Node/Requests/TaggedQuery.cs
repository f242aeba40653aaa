using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;

namespace Barnabas.Broker.Requests;

/// <summary>
/// Serves a request that Kafka's protocol lacks. The request travels as a tagged field of DescribeCluster, so it needs no
/// API key, and Apache Kafka ignores it.
/// </summary>
/// <param name="tag">One of <see cref="ExtensionTags"/>.</param>
internal abstract class TaggedQuery(int tag)
{
    public int Tag => tag;

    /// <summary>Also checks the caller's rights, unless this is a <see cref="BrokerQuery"/>.</summary>
    public abstract ValueTask<IResponse?> AnswerAsync(RequestContext context, DescribeClusterRequest request);
}
