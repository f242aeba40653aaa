using Barnabas.Broker.Controllers;
using Barnabas.Broker.Requests;
using Barnabas.Metadata.Control;
using Barnabas.Metadata.Control.Security;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Security;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Credentials;

/// <summary>ExpireDelegationToken (KIP-48): sets when a token expires; a negative period removes it at once. The versions differ only in their encoding. Thread-safe.</summary>
internal sealed class ExpireDelegationTokenHandler(IClusterController active, TokenSettings settings)
    : ControllerChangeHandler<ExpireDelegationTokenRequest, ExpireDelegationTokenResponse>(active)
{
    /// <summary>No ACL applies: the controller checks that the client is the token's owner or one of its renewers.</summary>
    private protected override ExpireDelegationTokenResponse? Authorize(RequestContext context, ExpireDelegationTokenRequest request) => null;

    protected override ValueTask<ExpireDelegationTokenResponse?> AnswerAsync(RequestContext context, ExpireDelegationTokenRequest request) =>
        TokenRequests.AreAllowed(context) ? base.AnswerAsync(context, request) : new(Refuse(request, new(ErrorCode.DelegationTokenRequestNotAllowed)));

    protected override ControllerResult<ExpireDelegationTokenResponse> Decide(RequestContext context, ExpireDelegationTokenRequest request, Controller controller, long nowMs)
    {
        context.Change?.TokenId = settings.Find(controller.Image.DelegationTokens, request.Hmac)?.TokenId;
        return new TokenControl(controller.Image, settings, context.Connection.PrincipalText, nowMs).Expire(request);
    }

    protected override bool IsApplied(MetadataImage image, ExpireDelegationTokenRequest request, ExpireDelegationTokenResponse response) =>
        response.ErrorCode != ErrorCode.None
        || settings.Find(image.DelegationTokens, request.Hmac)?.ExpirationTimestamp == (request.ExpiryTimePeriodMs < 0 ? null : response.ExpiryTimestampMs);

    protected override ExpireDelegationTokenResponse Refuse(ExpireDelegationTokenRequest request, ApiError error) =>
        new() { ErrorCode = error.Code, ExpiryTimestampMs = TokenRequests.NoTimestamp };
}
