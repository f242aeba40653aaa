using System.Security.Cryptography;
using Barnabas.Broker.Controllers;
using Barnabas.Broker.Requests;
using Barnabas.Metadata.Control;
using Barnabas.Metadata.Control.Security;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Security;
using Barnabas.Network.Security;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Wire;

namespace Barnabas.Broker.Credentials;

/// <summary>CreateDelegationToken (KIP-48): v3 can create a token for another owner (KIP-373). Thread-safe.</summary>
internal sealed class CreateDelegationTokenHandler(IClusterController active, TokenSettings settings)
    : ControllerChangeHandler<CreateDelegationTokenRequest, CreateDelegationTokenResponse>(active)
{
    private const int IdBytes = 16;

    /// <summary>A token for oneself needs no permission. A client that may not request tokens at all gets that error instead.</summary>
    private protected override CreateDelegationTokenResponse? Authorize(RequestContext context, CreateDelegationTokenRequest request)
    {
        var owner = OwnerOf(context, request);
        return !TokenRequests.AreAllowed(context) || owner == context.Connection.Principal || context.May(Right.CreateTokensOfUser, owner.ToString())
            ? null
            : WithPrincipals(context, request, Refuse(request, new(ErrorCode.DelegationTokenAuthorizationFailed)));
    }

    protected override async ValueTask<CreateDelegationTokenResponse?> AnswerAsync(RequestContext context, CreateDelegationTokenRequest request)
    {
        var error = !TokenRequests.AreAllowed(context) ? ErrorCode.DelegationTokenRequestNotAllowed
            : request.Renewers.Exists(static renewer => renewer.PrincipalType != KafkaPrincipal.UserType) ? ErrorCode.InvalidPrincipalType
            : ErrorCode.None;
        var response = error == ErrorCode.None ? await base.AnswerAsync(context, request).ConfigureAwait(false) : Refuse(request, new(error));
        return WithPrincipals(context, request, response!);
    }

    protected override ControllerResult<CreateDelegationTokenResponse> Decide(RequestContext context, CreateDelegationTokenRequest request, Controller controller, long nowMs) =>
        new TokenControl(controller.Image, settings, context.Connection.PrincipalText, nowMs).Create(request, OwnerOf(context, request).ToString(), NewId());

    protected override bool IsApplied(MetadataImage image, CreateDelegationTokenRequest request, CreateDelegationTokenResponse response) =>
        response.ErrorCode != ErrorCode.None || image.DelegationTokens.Tokens.ContainsKey(response.TokenId);

    protected override CreateDelegationTokenResponse Refuse(CreateDelegationTokenRequest request, ApiError error) => new()
    {
        ErrorCode = error.Code,
        IssueTimestampMs = TokenRequests.NoTimestamp,
        ExpiryTimestampMs = TokenRequests.NoTimestamp,
        MaxTimestampMs = TokenRequests.NoTimestamp,
    };

    /// <summary>Not from the node's seeded source: an id that repeated would make the password of an earlier token valid for this one.</summary>
    private static string NewId()
    {
        string id = KafkaUuid.ToText(new Guid(RandomNumberGenerator.GetBytes(IdBytes)));
        return id.StartsWith('-') ? NewId() : id;
    }

    private static KafkaPrincipal OwnerOf(RequestContext context, CreateDelegationTokenRequest request) =>
        request.OwnerPrincipalName is { Length: > 0 } name ? new(request.OwnerPrincipalType ?? KafkaPrincipal.UserType, name) : context.Connection.Principal;

    private static CreateDelegationTokenResponse WithPrincipals(RequestContext context, CreateDelegationTokenRequest request, CreateDelegationTokenResponse response)
    {
        (response.PrincipalType, response.PrincipalName) = OwnerOf(context, request);
        (response.TokenRequesterPrincipalType, response.TokenRequesterPrincipalName) =
            context.ApiVersion >= TokenRequests.FirstVersionWithRequester ? context.Connection.Principal : new("", "");
        return response;
    }
}
