using System.Security.Authentication;

namespace Barnabas.Network.Brokers;

/// <summary>Distinguishes a rejected login or TLS handshake from a network failure. Stateless.</summary>
internal static class AuthenticationFailure
{
    /// <summary>Returns the outermost authentication failure among an exception and its causes; null if there is none.</summary>
    public static AuthenticationException? In(Exception? failure) => failure is null ? null : failure as AuthenticationException ?? In(failure.InnerException);
}
