using Barnabas.Broker.Controllers;
using Barnabas.Broker.Requests;
using Barnabas.Metadata.Control;
using Barnabas.Metadata.Control.Security;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Security;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Authorization;

/// <summary>DeleteAcls (KIP-140): v0 knows only literal patterns; v1 adds the others (KIP-290); v3 users as resources (KIP-373). Thread-safe.</summary>
internal sealed class DeleteAclsHandler(IClusterController active) : ControllerChangeHandler<DeleteAclsRequest, DeleteAclsResponse>(active)
{
    private protected override DeleteAclsResponse? Authorize(RequestContext context, DeleteAclsRequest request) =>
        context.May(Right.AlterCluster) ? null : Refuse(request, Refusals.OfCluster);

    protected override ValueTask<DeleteAclsResponse?> AnswerAsync(RequestContext context, DeleteAclsRequest request) =>
        !context.HasAcls ? new(Refuse(request, Refusals.NoAuthorizer)) : base.AnswerAsync(context, request);

    protected override ControllerResult<DeleteAclsResponse> Decide(RequestContext context, DeleteAclsRequest request, Controller controller, long nowMs) =>
        AclControl.Delete(controller.Image, request);

    protected override bool IsApplied(MetadataImage image, DeleteAclsRequest request, DeleteAclsResponse response) =>
        !response.FilterResults.SelectMany(static filter => filter.MatchingAcls).Any(acl => image.Acls.Index.Contains(AclBinding.Of(acl)));

    protected override DeleteAclsResponse Refuse(DeleteAclsRequest request, ApiError error) =>
        new() { FilterResults = request.Filters.ConvertAll(_ => new DeleteAclsResponse.DeleteAclsFilterResult { ErrorCode = error.Code, ErrorMessage = error.Message }) };
}
