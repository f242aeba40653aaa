using Barnabas.Network.Security;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Authentication;

/// <summary>Log messages about SASL. A failed login is logged by the listener, as the reason for closing its connection.</summary>
internal static partial class AuthenticationLog
{
    [LoggerMessage(1, LogLevel.Debug, "{Principal} has logged in with {Mechanism} on connection {Connection}")]
    public static partial void LoggedIn(ILogger logger, KafkaPrincipal principal, string mechanism, string connection);

    [LoggerMessage(2, LogLevel.Warning, "Listener {Listener} accepts UNSIGNED OAUTHBEARER tokens: ANYBODY CAN LOG IN AS ANY USER. Outside development, set sasl.oauthbearer.jwks.endpoint.url")]
    public static partial void UnsignedTokens(ILogger logger, string listener);

    [LoggerMessage(3, LogLevel.Warning, "Listener {Listener} accepts only tokens that name no audience, which may be meant for other services: set sasl.oauthbearer.expected.audience")]
    public static partial void NoAudience(ILogger logger, string listener);

    [LoggerMessage(4, LogLevel.Error, "The keys that verify OAUTHBEARER tokens were not fetched: {Reason}")]
    public static partial void NoSigningKeys(ILogger logger, string reason);

    [LoggerMessage(5, LogLevel.Warning, "{Given} is ignored, because a broker needs the listener and the mechanism in the key: rename it to {Key}")]
    public static partial void JaasWithoutPrefix(ILogger logger, string given, string key);

    [LoggerMessage(6, LogLevel.Error, "The login on connection {Connection} could not be checked")]
    public static partial void LoginBroke(ILogger logger, Exception failure, string connection);

    [LoggerMessage(7, LogLevel.Error, "A listener keeps its earlier SASL settings, because the dynamic ones cannot be used: {Reason}")]
    public static partial void NotChanged(ILogger logger, string reason);

    [LoggerMessage(8, LogLevel.Warning, "{Key} has characters outside ASCII. Barnabas reads properties files as UTF-8, but Apache Kafka and Java clients read them as " +
        "ISO-8859-1: unless their files use Unicode escapes, they see other names and passwords")]
    public static partial void NotAscii(ILogger logger, string key);

    [LoggerMessage(9, LogLevel.Warning, "The Kerberos rule DEFAULT accepts only users of the default realm {Realm}, which is not that of {Principal}. If that is not " +
        "intended, correct default_realm in krb5.conf, or add a rule to sasl.kerberos.principal.to.local.rules")]
    public static partial void OtherDefaultRealm(ILogger logger, string realm, string principal);
}
