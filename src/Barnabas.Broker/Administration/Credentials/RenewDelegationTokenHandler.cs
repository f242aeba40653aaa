using Barnabas.Broker.Controllers;
using Barnabas.Broker.Requests;
using Barnabas.Metadata.Control;
using Barnabas.Metadata.Control.Security;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Security;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Credentials;

/// <summary>
/// RenewDelegationToken (KIP-48): extends a token, at most to the end of its lifetime. The versions differ only in their encoding. Thread-safe.
/// </summary>
internal sealed class RenewDelegationTokenHandler(IClusterController active, TokenSettings settings)
    : ControllerChangeHandler<RenewDelegationTokenRequest, RenewDelegationTokenResponse>(active)
{
    /// <summary>No ACL applies: the controller checks that the client is the token's owner or one of its renewers.</summary>
    private protected override RenewDelegationTokenResponse? Authorize(RequestContext context, RenewDelegationTokenRequest request) => null;

    protected override ValueTask<RenewDelegationTokenResponse?> AnswerAsync(RequestContext context, RenewDelegationTokenRequest request) =>
        TokenRequests.AreAllowed(context) ? base.AnswerAsync(context, request) : new(Refuse(request, new(ErrorCode.DelegationTokenRequestNotAllowed)));

    protected override ControllerResult<RenewDelegationTokenResponse> Decide(RequestContext context, RenewDelegationTokenRequest request, Controller controller, long nowMs)
    {
        context.Change?.TokenId = settings.Find(controller.Image.DelegationTokens, request.Hmac)?.TokenId;
        return new TokenControl(controller.Image, settings, context.Connection.PrincipalText, nowMs).Renew(request);
    }

    protected override bool IsApplied(MetadataImage image, RenewDelegationTokenRequest request, RenewDelegationTokenResponse response) =>
        response.ErrorCode != ErrorCode.None
        || settings.Find(image.DelegationTokens, request.Hmac)?.ExpirationTimestamp == response.ExpiryTimestampMs;

    protected override RenewDelegationTokenResponse Refuse(RenewDelegationTokenRequest request, ApiError error) =>
        new() { ErrorCode = error.Code, ExpiryTimestampMs = TokenRequests.NoTimestamp };
}
