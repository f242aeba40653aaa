using Barnabas.Broker.Requests;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Messages;

namespace Barnabas.Broker.Authentication;

/// <summary>SaslHandshake outside a login, which is always refused. The requests of a login are handled before they reach any handler. Thread-safe.</summary>
internal sealed class SaslHandshakeHandler : ApiHandler<SaslHandshakeRequest, SaslHandshakeResponse>
{
    /// <summary>Needs no permission.</summary>
    private protected override SaslHandshakeResponse? Authorize(RequestContext context, SaslHandshakeRequest request) => null;

    protected override ValueTask<SaslHandshakeResponse?> AnswerAsync(RequestContext context, SaslHandshakeRequest request) =>
        new(new SaslHandshakeResponse { ErrorCode = ErrorCode.IllegalSaslState });
}
