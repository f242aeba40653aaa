using Barnabas.Broker.Controllers;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Membership;

/// <summary>ControllerRegistration (KIP-919): tells the cluster where a controller listens and which features it supports. Thread-safe.</summary>
internal sealed class ControllerRegistrationHandler(IClusterController controller)
    : ControllerApiHandler<ControllerRegistrationRequest, ControllerRegistrationResponse>
{
    protected override Task<ControllerRegistrationResponse> AskAsync(ControllerRegistrationRequest request) => controller.RegisterControllerAsync(request);

    protected override ControllerRegistrationResponse Refuse(ErrorCode error) => new() { ErrorCode = error, ErrorMessage = error.Facts.Message };
}
