using Barnabas.Broker.Requests;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Authentication;

/// <summary>
/// SaslAuthenticate outside a login, which is always refused. The requests of a login are handled before they reach any handler. Thread-safe.
/// </summary>
internal sealed class SaslAuthenticateHandler : ApiHandler<SaslAuthenticateRequest, SaslAuthenticateResponse>
{
    /// <summary>Needs no permission.</summary>
    private protected override SaslAuthenticateResponse? Authorize(RequestContext context, SaslAuthenticateRequest request) => null;

    protected override ValueTask<SaslAuthenticateResponse?> AnswerAsync(RequestContext context, SaslAuthenticateRequest request) =>
        new(new SaslAuthenticateResponse { ErrorCode = ErrorCode.IllegalSaslState, ErrorMessage = "SaslAuthenticate request received after successful authentication" });
}
