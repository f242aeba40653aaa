using Barnabas.Broker.Requests;
using Barnabas.Protocol.Errors;

namespace Barnabas.Broker.Partitions;

/// <summary>
/// Authorizes the topics of one fetch that is not from a follower. A change of the ACLs makes all partitions of a session due, so a revoked permission takes
/// effect with the next request. Owned by the request.
/// </summary>
/// <param name="context">The request.</param>
/// <param name="claimsToFollow">Whether the request has a replica id without permission to use one. It then gets nothing.</param>
internal sealed class FetchRights(RequestContext context, bool claimsToFollow)
{
    private readonly Dictionary<(string?, Guid), ErrorCode> _topics = [];

    public ErrorCode RefusalOf(FetchKey key)
    {
        if (claimsToFollow)
        {
            return ErrorCode.TopicAuthorizationFailed;
        }

        if (!_topics.TryGetValue((key.Topic, key.TopicId), out var error))
        {
            _topics[(key.Topic, key.TopicId)] = error = context.RefusalOfTopic(Right.ReadTopic, key.Topic, key.TopicId);
        }

        return error;
    }
}
