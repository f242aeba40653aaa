using Barnabas.Broker.Requests;
using Barnabas.Metadata.Images;
using Barnabas.Metadata.Security;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Authorization;

/// <summary>
/// Decides what clients may do, from the ACLs in the metadata, and writes the audit log. Handlers call it through <see cref="Access"/>. <c>image</c> returns
/// null until the metadata is loaded. Thread-safe.
/// </summary>
internal sealed class Authorizer(AuthorizerSettings settings, Func<MetadataImage?> image, ILogger audit) : IAuthorizer
{
    /// <summary>The limit per request, because a small request can name a great many resources and must not flood the log.</summary>
    private const int LoggedRefusals = 100;

    private bool _hasWarned;

    public TopicsImage Topics => image()?.Topics ?? TopicsImage.Empty;

    /// <summary>The ACLs and their index change together. Switching between them makes the upgrade that enables ranges count as a change too.</summary>
    public object? AclsVersion => image() is not { } current ? null : MatchesRanges(current) ? current.Acls.Index : current.Acls;

    public bool IsSuperUser(ClientConnection client) => settings.SuperUsers.Contains(client.PrincipalText);

    public bool Allows(RequestContext context, Right right, string name, bool isProbe)
    {
        var client = context.Connection;
        bool isSuperUser = IsSuperUser(client);
        var current = image();
        if (current is null && !(isSuperUser && settings.EarlyListeners.Contains(client.ListenerName)))
        {
            throw TooEarly(client);
        }

        var verdict = isSuperUser
            ? default
            : new AclQuery(client.PrincipalText, client.Host, right.Type, (sbyte)right.Operation, MatchesRanges(current!))
                .On(current!.Acls.Index, name);
        bool isAllowed = isSuperUser || verdict.Allows(settings.AllowsWithoutAcl);
        var level = isProbe ? LogLevel.Trace : isAllowed || ++context.RefusalCount > LoggedRefusals ? LogLevel.Debug : LogLevel.Information;
        if (audit.IsEnabled(level))
        {
            AuditLog.Write(audit, level, context, right, name, isAllowed, isSuperUser ? "SuperUser" : AuditLog.Describe(verdict, isAllowed));
        }

        return isAllowed;
    }

    /// <summary>The empty name stands for topics without ACLs of their own.</summary>
    public bool AllowsWritingSomeTopic(RequestContext context) =>
        Allows(context, Right.WriteTopic, "", isProbe: true)
        || (image() is { } current
            && AclQuery.WritesSomeTopic(current.Acls.Index, context.Connection.PrincipalText, context.Connection.Host, MatchesRanges(current)));

    private static bool MatchesRanges(MetadataImage current) => current.Features.MetadataVersion.SupportsAclRanges;

    private ConnectionRefusedException TooEarly(ClientConnection client)
    {
        if (!Interlocked.Exchange(ref _hasWarned, true))
        {
            AuditLog.TooEarly(audit, client.PrincipalText, client.ListenerName);
        }

        return new("the ACLs are not loaded yet");
    }
}
