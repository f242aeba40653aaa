using System.Security.Authentication;
using Barnabas.Protocol.Errors;

namespace Barnabas.Network.Sasl;

/// <summary>A login has failed, and would fail again with the same settings. The message holds no secret.</summary>
internal sealed class SaslException(string message, ErrorCode code = ErrorCode.SaslAuthenticationFailed, Exception? cause = null) : AuthenticationException(message, cause)
{
    public ErrorCode Code { get; } = code;
}
