using System.Security.Authentication;

namespace Barnabas.Network.Brokers;

/// <summary>Tells a refused login or TLS handshake from a failure of the network. Stateless.</summary>
internal static class AuthenticationFailure
{
    /// <summary>Returns the outermost refusal among an exception and its causes; null if there is none.</summary>
    public static AuthenticationException? In(Exception? failure) => failure is null ? null : failure as AuthenticationException ?? In(failure.InnerException);
}
