using Barnabas.Broker.Fetching;
using Barnabas.Broker.Requests;
using Barnabas.Protocol.Errors;

namespace Barnabas.Broker.Partitions;

/// <summary>
/// Checks the topics of one fetch that is not a follower's. Those that only its session names are checked too, so a right that is taken away ends with the next
/// request. Owned by the request.
/// </summary>
/// <param name="context">The request.</param>
/// <param name="claimsToFollow">Whether it has a replica id without the right to one. It then gets nothing.</param>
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
