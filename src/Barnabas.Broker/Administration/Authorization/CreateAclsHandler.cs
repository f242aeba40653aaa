using Barnabas.Broker.Controllers;
using Barnabas.Broker.Requests;
using Barnabas.Metadata.Control;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Security;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Authorization;

/// <summary>CreateAcls (KIP-140): v1 adds prefixed patterns (KIP-290); v3 users as resources (KIP-373). Thread-safe.</summary>
internal sealed class CreateAclsHandler(IClusterController active) : ControllerChangeHandler<CreateAclsRequest, CreateAclsResponse>(active)
{
    private protected override CreateAclsResponse? Authorize(RequestContext context, CreateAclsRequest request) =>
        context.May(Right.AlterCluster) ? null : Refuse(request, Refusals.OfCluster);

    protected override ValueTask<CreateAclsResponse?> AnswerAsync(RequestContext context, CreateAclsRequest request) =>
        !context.HasAcls ? new(Refuse(request, Refusals.NoAuthorizer)) : base.AnswerAsync(context, request);

    protected override ControllerResult<CreateAclsResponse> Decide(RequestContext context, CreateAclsRequest request, Controller controller, long nowMs) =>
        controller.CreateAcls(request);

    protected override bool IsApplied(MetadataImage image, CreateAclsRequest request, CreateAclsResponse response) =>
        request.Creations.Zip(response.Results).All(pair => pair.Second.ErrorCode != ErrorCode.None || image.Acls.Index.Contains(AclBinding.Of(pair.First)));

    protected override CreateAclsResponse Refuse(CreateAclsRequest request, ApiError error) =>
        new() { Results = request.Creations.ConvertAll(_ => new CreateAclsResponse.AclCreationResult { ErrorCode = error.Code, ErrorMessage = error.Message }) };
}
