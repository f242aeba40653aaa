using Barnabas.Broker.Requests;
using Barnabas.Metadata.Control;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Security;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Authorization;

/// <summary>DescribeAcls (KIP-140): v0 knows only literal patterns; v1 adds the others (KIP-290); v3 users as resources (KIP-373). Thread-safe.</summary>
internal sealed class DescribeAclsHandler(Func<MetadataImage> image) : ApiHandler<DescribeAclsRequest, DescribeAclsResponse>
{
    private protected override DescribeAclsResponse? Authorize(RequestContext context, DescribeAclsRequest request) =>
        context.May(Right.DescribeCluster) ? null : Refuse(Refusals.OfCluster);

    protected override ValueTask<DescribeAclsResponse?> AnswerAsync(RequestContext context, DescribeAclsRequest request)
    {
        var filter = new AclFilter(
            request.ResourceTypeFilter, request.ResourceNameFilter, request.PatternTypeFilter, request.PrincipalFilter, request.HostFilter, request.Operation, request.PermissionType);
        var error = !context.HasAcls ? Refusals.NoAuthorizer : filter.Error;

        // There may be too many ACLs to list them on the thread that serves the connections.
        return error.IsFailure ? new(Refuse(error)) : new(context.Offload<DescribeAclsResponse?>(() => Describe(filter)));
    }

    private static DescribeAclsResponse Refuse(ApiError error) => new() { ErrorCode = error.Code, ErrorMessage = error.Message };

    private DescribeAclsResponse Describe(AclFilter filter)
    {
        var response = new DescribeAclsResponse();
        foreach (var pattern in filter.Find(image().Acls).GroupBy(static acl => (acl.ResourceType, acl.ResourceName, acl.PatternType)))
        {
            response.Resources.Add(new()
            {
                ResourceType = pattern.Key.ResourceType,
                ResourceName = pattern.Key.ResourceName,
                PatternType = pattern.Key.PatternType,
                Acls = [.. pattern.Select(static acl => new DescribeAclsResponse.AclDescription
                {
                    Principal = acl.Principal,
                    Host = acl.Host,
                    Operation = acl.Operation,
                    PermissionType = acl.PermissionType,
                })],
            });
        }

        return response;
    }
}
