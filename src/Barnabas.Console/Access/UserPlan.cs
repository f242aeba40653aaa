using Barnabas.Broker;
using Barnabas.Broker.Authorization;
using Barnabas.Broker.Configuration.Definitions;
using Barnabas.Client.Administration.Security;
using Barnabas.Metadata.Security;
using Barnabas.Operations.Plans;
using Barnabas.WebConsole.Serving;
using Barnabas.WebConsole.Sessions;
using AclsImage = Barnabas.Metadata.Images.AclsImage;

namespace Barnabas.WebConsole.Access;

/// <summary>What setting or removing a SCRAM password does to its user, and to the cluster. Stateless.</summary>
internal static class UserPlan
{
    public static async Task<Plan> OfAsync(ApiCall call)
    {
        var (name, mechanism, password) = await call.ReadAsync<AccessApi.User>();
        var described = (await call.Admin.DescribeUserScramCredentialsAsync(null, null, call.Aborted)).EnsureSuccess();
        var logins = described.SelectMany(static user => user.Value, static (user, one) => (Name: user.Key, one.Mechanism)).ToHashSet();
        bool exists = logins.Remove((name, mechanism)), hasOther = logins.Any(login => login.Name == name);
        ScramMechanism[] offered = OfferedBy(call.Node);
        bool IsUsable(ScramMechanism one) => offered is [] || offered.Contains(one);
        string shown = ScramNames.Of(mechanism);
        string ending = name == call.Session.User
            ? "Your own session ends, and so do your connections and delegation tokens."
            : "The user's sessions, connections and delegation tokens end.";
        string other = hasOther ? " The user's password for the other mechanism stays valid." : "";
        if (password is null)
        {
            bool isLast = IsUsable(mechanism) && ManagesUsers(call.Node, name)
                && !logins.Any(login => IsUsable(login.Mechanism) && ManagesUsers(call.Node, login.Name));
            return new Plan($"{name} can no longer log in with {shown}. {ending} The ACLs stay.{other}", new Stakes { ["lastManager"] = isLast ? 1 : 0 })
            {
                Warnings = isLast ? ["This is the last SCRAM login that can manage users. Afterwards, nobody may be able to add one."] : [],
                Word = isLast ? name : null,
            };
        }

        return new Plan("", new Stakes { ["existing"] = exists || hasOther ? 1 : 0 })
        {
            Warnings = exists ? [$"{name} already exists. This replaces the password for {shown}. {ending}{other}"]
                : hasOther ? [$"{name} already exists. This gives the user a second password, for {shown}."]
                : [],
            Refusal = IsUsable(mechanism) ? null : $"No listener offers {shown}, so this password would not work. Choose {ScramNames.Of(offered[0])}.",
        };
    }

    /// <summary>Whether the session's user, or any user with a usable SCRAM password, could manage users under these ACLs.</summary>
    public static bool HasManager(KafkaBroker node, string? sessionUser, AclsImage acls)
    {
        ScramMechanism[] offered = OfferedBy(node);
        var logins = node.Image.Scram.Credentials.Keys.Where(login => offered is [] || offered.Contains((ScramMechanism)login.Mechanism));
        return logins.Select(static login => login.User).Append(sessionUser ?? "ANONYMOUS").Any(user => ManagesUsers(node, user, acls));
    }

    /// <summary>Empty if that is unknown, or if the cluster is only being prepared for SCRAM.</summary>
    private static ScramMechanism[] OfferedBy(KafkaBroker? node) => node?.Monitor.Configuration is not { IsBroker: true } configuration ? [] :
    [
        .. configuration.Listeners.SelectMany(listener => configuration.OfListener(listener.Name).Get(SaslConfigs.SaslEnabledMechanisms) ?? [])
            .Select(ScramNames.Parse).Where(static one => one != ScramMechanism.Unknown).Distinct(),
    ];

    /// <summary>Only a node knows the super users, so a console by itself takes every user for a manager.</summary>
    private static bool ManagesUsers(KafkaBroker? node, string user, AclsImage? acls = null)
    {
        if (node is null || AuthorizerSettings.Of(node.Monitor.Configuration) is not { } settings || settings.SuperUsers.Contains($"User:{user}"))
        {
            return true;
        }

        var image = acls is null ? node.Image : node.Image with { Acls = acls };
        var query = new AclQuery($"User:{user}", "127.0.0.1", ResourceType.Cluster, Acl.Alter, image.Features.MetadataVersion.SupportsAclRanges);
        return query.On(image.Acls.Index, Acl.ClusterName).Allows(settings.AllowsWithoutAcl);
    }
}
