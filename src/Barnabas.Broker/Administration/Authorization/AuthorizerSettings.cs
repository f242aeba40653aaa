using Barnabas.Broker.Configuration;
using Barnabas.Broker.Configuration.Definitions;
using Barnabas.Broker.Lifecycle;
using Barnabas.Broker.Requests;
using Barnabas.Protocol.Java;

namespace Barnabas.Broker.Authorization;

/// <summary>The keys of server.properties that the authorizer uses. Immutable.</summary>
/// <param name="SuperUsers">super.users</param>
/// <param name="AllowsWithoutAcl">allow.everyone.if.no.acl.found</param>
/// <param name="EarlyListeners">early.start.listeners</param>
internal sealed record AuthorizerSettings(HashSet<string> SuperUsers, bool AllowsWithoutAcl, HashSet<string> EarlyListeners)
{
    public const string StandardAuthorizer = IAuthorizer.StandardName;

    /// <summary>The authorizer of ZooKeeper mode, which has the same rules.</summary>
    private const string AclAuthorizer = "kafka.security.authorizer.AclAuthorizer";

    /// <summary>Returns null if no authorizer is configured.</summary>
    /// <exception cref="BrokerStartException">The node would not protect its data as its operator believes.</exception>
    public static AuthorizerSettings? Of(BrokerConfiguration configuration)
    {
        if (configuration.AuthorizerClassName is not { Length: > 0 } authorizer)
        {
            return null;
        }

        if (authorizer is not (StandardAuthorizer or AclAuthorizer))
        {
            throw new BrokerStartException($"authorizer.class.name is {authorizer}, but Barnabas cannot load Java classes. For ACLs, set it to {StandardAuthorizer}.");
        }

        string[] superUsers = JavaText.Items(configuration.TextOf(SecurityConfigs.SuperUsers.Name), ';');
        if (Array.Find(superUsers, static user => !user.Contains(':') || user.Replace(" ", "").Contains(",User:", StringComparison.Ordinal)) is { } malformed)
        {
            throw new BrokerStartException($"super.users has '{malformed}'. Give each principal its type, and separate them by semicolons: User:admin;User:broker.");
        }

        var early = configuration.Get(ListenersConfigs.EarlyStartListeners);
        if (early?.Except(configuration.Listeners.Select(static listener => listener.Name), StringComparer.OrdinalIgnoreCase).FirstOrDefault() is { } unknown)
        {
            throw new BrokerStartException($"early.start.listeners has {unknown}, which is not in listeners. Remove it, or correct its name.");
        }

        return new(
            [.. superUsers],
            "true".Equals(
                JavaText.Trim(configuration.TextOf(SecurityConfigs.AllowEveryoneIfNoAclFound.Name) ?? ""),
                StringComparison.OrdinalIgnoreCase),
            new(early ?? configuration.ControllerListenerNames, StringComparer.OrdinalIgnoreCase));
    }
}
