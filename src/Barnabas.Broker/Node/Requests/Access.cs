using Barnabas.Metadata.Security;
using Barnabas.Protocol.Errors;

namespace Barnabas.Broker.Requests;

/// <summary>Permission checks for a request's client. Without an authorizer, everything is allowed. Stateless.</summary>
internal static class Access
{
    /// <summary>Checks a permission that the request needs. A denial goes to the audit log.</summary>
    public static bool May(this RequestContext context, Right right, string name = Acl.ClusterName) =>
        context.Authorizer?.Allows(context, right, name, isProbe: false) != false;

    /// <summary>Checks an optional permission: to filter a list, or because another permission may be enough.</summary>
    public static bool Has(this RequestContext context, Right right, string name = Acl.ClusterName) =>
        context.Authorizer?.Allows(context, right, name, isProbe: true) != false;

    /// <summary>Checks a permission on a topic that is given by name or, if that is null, by id. Returns the error for its partitions.</summary>
    public static ErrorCode RefusalOfTopic(this RequestContext context, Right right, string? name, Guid id) =>
        context.Authorizer is not { } authorizer ? ErrorCode.None
        : (name ?? authorizer.Topics.Find(id)?.Name) is not { } known ? ErrorCode.UnknownTopicId
        : context.May(right, known) ? ErrorCode.None
        : ErrorCode.TopicAuthorizationFailed;

    /// <summary>Removes the parts of a request for which the client lacks permission, and returns them.</summary>
    public static List<T> TakeRefused<T>(this RequestContext context, List<T> parts, Right right, Func<T, string> nameOf)
    {
        if (context.Authorizer is null)
        {
            return [];
        }

        var byVerdict = parts.ToLookup(part => context.May(right, nameOf(part)));
        parts.Clear();
        parts.AddRange(byVerdict[true]);
        return [.. byVerdict[false]];
    }

    /// <summary>Returns the value of an authorized-operations field (KIP-430).</summary>
    public static int OperationsOnTopic(this RequestContext context, string name) => Among(context, AuthorizedOperations.AllOnTopic, ResourceType.Topic, name);

    /// <inheritdoc cref="OperationsOnTopic"/>
    public static int OperationsOnGroup(this RequestContext context, string id) => Among(context, AuthorizedOperations.AllOnGroup, ResourceType.Group, id);

    /// <inheritdoc cref="OperationsOnTopic"/>
    public static int OperationsOnCluster(this RequestContext context) =>
        context.May(Right.DescribeCluster) ? Among(context, AuthorizedOperations.AllOnCluster, ResourceType.Cluster, Acl.ClusterName) : 0;

    private static int Among(RequestContext context, int operations, ResourceType type, string name)
    {
        for (int code = 0; context.Authorizer is not null && operations >> code != 0; code++)
        {
            if ((operations & (1 << code)) != 0 && !context.Has(new((AclOperation)code, type), name))
            {
                operations &= ~(1 << code);
            }
        }

        return operations;
    }
}
