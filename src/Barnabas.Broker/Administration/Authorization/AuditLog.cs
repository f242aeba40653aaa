using Barnabas.Broker.Requests;
using Barnabas.Metadata.Security;
using Barnabas.Protocol.Diagnostics;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Authorization;

/// <summary>The audit log. The logger name and line format are Kafka's, which operators' filters and alerts expect.</summary>
internal static partial class AuditLog
{
    public const string Name = "kafka.authorizer.logger";

    private const int MaxName = 1000;

    public static void Write(ILogger logger, LogLevel level, RequestContext context, Right right, string name, bool isAllowed, string rule) => Decided(
        logger,
        level,
        Shortened(context.Connection.PrincipalText),
        isAllowed ? "Allowed" : "Denied",
        UpperCase(right.Operation),
        context.Connection.Host,
        right.Type,
        Shortened(name),
        context.AuditName ?? context.ApiKey.ToString(),
        rule);

    public static string Describe(AclVerdict verdict, bool isAllowed) => verdict.Rule is not { } acl
        ? isAllowed ? "DefaultAllow" : "DefaultDeny"
        : Shortened(
            $"MatchingAcl(acl=StandardAcl[resourceType={UpperCase((ResourceType)acl.ResourceType)}, resourceName={acl.ResourceName}, "
            + $"patternType={(acl.PatternType == Acl.Prefixed ? "PREFIXED" : "LITERAL")}, principal={acl.Principal}, host={acl.Host}, "
            + $"operation={(acl.Operation == Acl.AllOperations ? "ALL" : UpperCase((AclOperation)acl.Operation))}, permissionType={(isAllowed ? "ALLOW" : "DENY")}])");

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "{Principal} has to wait on listener {Listener} until the ACLs are loaded. "
            + "If this principal is a controller, it must be in super.users, and the listener must be in "
            + "early.start.listeners, or the quorum cannot form")]
    public static partial void TooEarly(ILogger logger, string principal, string listener);

    private static string UpperCase(Enum value) =>
        string.Concat(value.ToString().Select(static (letter, index) => index > 0 && char.IsUpper(letter) ? $"_{letter}" : $"{letter}")).ToUpperInvariant();

    /// <summary>Clients choose the names, and must not be able to fill the log with them.</summary>
    private static string Shortened(string text) => PrintableText.Truncate(text, MaxName);

    [LoggerMessage(
        Message = "Principal = {Principal} is {Outcome} operation = {Operation} from host = {Host} on resource = {Type}:LITERAL:{Resource} for request = {Api} "
            + "with resourceRefCount = 1 based on rule {Rule}")]
    private static partial void Decided(
        ILogger logger, LogLevel level, string principal, string outcome, string operation, string host, ResourceType type, string resource, string api, string rule);
}
