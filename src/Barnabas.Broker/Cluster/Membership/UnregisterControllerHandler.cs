using Barnabas.Broker.Controllers;
using Barnabas.Broker.Requests;
using Barnabas.Metadata.Control;
using Barnabas.Metadata.Control.Cluster;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Membership;

/// <summary>UnregisterController (KIP-1312): makes the cluster forget a controller that will not come back. Thread-safe.</summary>
internal sealed class UnregisterControllerHandler(IClusterController active, Func<MetadataImage> metadata, Predicate<int> isVoter)
    : ControllerChangeHandler<UnregisterControllerRequest, UnregisterControllerResponse>(active)
{
    private protected override UnregisterControllerResponse? Authorize(RequestContext context, UnregisterControllerRequest request) =>
        context.May(Right.AlterCluster) ? null : Refuse(request, Refusals.OfCluster);

    /// <summary>The level is checked before forwarding, because the controller of an older cluster may not know the API.</summary>
    protected override ValueTask<UnregisterControllerResponse?> AnswerAsync(RequestContext context, UnregisterControllerRequest request) =>
        ClusterControl.CheckControllerUnregistration(metadata()) is { IsFailure: true } error
            ? new(Refuse(request, error))
            : base.AnswerAsync(context, request);

    /// <summary>A voter stays registered, or the cluster could be upgraded to a level at which it cannot start again (KAFKA-20865).</summary>
    protected override ControllerResult<UnregisterControllerResponse> Decide(
        RequestContext context, UnregisterControllerRequest request, Controller controller, long nowMs) => isVoter(request.ControllerId)
        ? ControllerResults.Reply(Refuse(
            request, new(ErrorCode.InvalidRequest, $"Controller {request.ControllerId} is a voter. Remove it from the quorum before you unregister it.")))
        : controller.UnregisterController(request);

    protected override bool IsApplied(MetadataImage image, UnregisterControllerRequest request, UnregisterControllerResponse response) =>
        response.ErrorCode != ErrorCode.None || !image.Cluster.Controllers.ContainsKey(request.ControllerId);

    protected override UnregisterControllerResponse Refuse(UnregisterControllerRequest request, ApiError error) =>
        new() { ErrorCode = error.Code, ErrorMessage = error.Message };
}
