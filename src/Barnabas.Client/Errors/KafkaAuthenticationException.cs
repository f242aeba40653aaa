using System.Security.Authentication;
using Barnabas.Network.Sasl;
using Barnabas.Protocol.Errors;

namespace Barnabas.Client.Errors;

/// <summary>
/// A SASL login or TLS handshake has failed for a reason that waiting does not fix, such as a wrong password or an untrusted certificate. The message names the
/// remedy. Kafka has no error code for TLS, so those failures have <see cref="ErrorCode.SaslAuthenticationFailed"/> too.
/// </summary>
public sealed class KafkaAuthenticationException(ErrorCode code, string message, Exception? innerException = null) : KafkaException(code, message, innerException)
{
    /// <summary>False: the client keeps connecting, and works again once the brokers accept it.</summary>
    public override bool IsFatal => false;

    internal static KafkaAuthenticationException Of(AuthenticationException refusal) =>
        new((refusal as SaslException)?.Code ?? ErrorCode.SaslAuthenticationFailed, refusal.Message, refusal);

    internal override KafkaException Told(string message) => new KafkaAuthenticationException(Code, message, this);
}
