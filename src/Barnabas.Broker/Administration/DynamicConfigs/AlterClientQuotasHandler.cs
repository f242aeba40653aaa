using Barnabas.Broker.Controllers;
using Barnabas.Broker.Requests;
using Barnabas.Metadata.Control;
using Barnabas.Metadata.Control.Configs;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.DynamicConfigs;

/// <summary>AlterClientQuotas (KIP-546): sets and removes quotas of users, clients and addresses. The versions differ only in their encoding. Thread-safe.</summary>
internal sealed class AlterClientQuotasHandler(IClusterController active) : ControllerChangeHandler<AlterClientQuotasRequest, AlterClientQuotasResponse>(active)
{
    private protected override AlterClientQuotasResponse? Authorize(RequestContext context, AlterClientQuotasRequest request) =>
        context.May(Right.AlterClusterConfigs) ? null : Refuse(request, Refusals.OfCluster);

    protected override ControllerResult<AlterClientQuotasResponse> Decide(RequestContext context, AlterClientQuotasRequest request, Controller controller, long nowMs) =>
        ClientQuotaControl.Alter(controller.Image, request);

    protected override bool IsApplied(MetadataImage image, AlterClientQuotasRequest request, AlterClientQuotasResponse response)
    {
        var asked = request.Entries.ToLookup(ClientQuotaControl.EntityOf);
        return request.ValidateOnly || response.Entries
            .Where(static result => result.ErrorCode == ErrorCode.None)
            .Select(static result => new ClientQuotaEntity(result.Entity.Select(static part => KeyValuePair.Create(part.EntityType, part.EntityName))))
            .All(entity => asked[entity].SelectMany(static entry => entry.Ops)
                .All(change => ClientQuotaControl.IsApplied(image.ClientQuotas.Entities.GetValueOrDefault(entity), change)));
    }

    protected override AlterClientQuotasResponse Refuse(AlterClientQuotasRequest request, ApiError error) =>
        new() { Entries = request.Entries.ConvertAll(entry => ClientQuotaControl.ResultOf(ClientQuotaControl.EntityOf(entry), error)) };
}
