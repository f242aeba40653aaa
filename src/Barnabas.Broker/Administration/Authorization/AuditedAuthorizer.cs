using Barnabas.Broker.Auditing;
using Barnabas.Broker.Requests;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Security;
using Barnabas.Protocol.Apis;

namespace Barnabas.Broker.Authorization;

/// <summary>
/// Passes the decisions of the ACLs to the audit. Without ACLs it allows everything, and exists so that the handlers still say
/// what each request accesses. Thread-safe.
/// </summary>
internal sealed class AuditedAuthorizer(IAuthorizer? acls, Func<MetadataImage> image, AccessAudit audit) : IAuthorizer
{
    public bool HasAcls => acls is not null;

    public TopicsImage Topics => acls?.Topics ?? image().Topics;

    public object? AclsVersion => acls?.AclsVersion;

    public bool IsSuperUser(ClientConnection client) => acls?.IsSuperUser(client) != false;

    public bool AllowsWritingSomeTopic(RequestContext context) => acls?.AllowsWritingSomeTopic(context) != false;

    public bool Allows(RequestContext context, Right right, string name, bool isProbe)
    {
        bool isAllowed = acls?.Allows(context, right, name, isProbe) != false;
        if (!isProbe && (!isAllowed || ReachesData(right, context.ApiKey)))
        {
            // A deletion checks first whether the client may see the topic.
            Right asked = context.ApiKey == ApiKey.DeleteTopics && right == Right.DescribeTopic ? Right.DeleteTopic : right;
            audit.Note(context.Connection, asked, name, isAllowed, Enum.GetName(context.ApiKey), context.ClientId);
        }

        return isAllowed;
    }

    /// <summary>
    /// A follower has one line for all its topics. It cannot have none, because a client could then read unseen by posing as one.
    /// </summary>
    private static bool ReachesData(Right right, ApiKey api) =>
        right is { Operation: AclOperation.Read or AclOperation.Write, Type: ResourceType.Topic or ResourceType.Group }
        || (right == Right.ClusterAction && api == ApiKey.Fetch);
}
