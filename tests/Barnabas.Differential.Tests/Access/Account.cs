using Barnabas.Protocol.Messages;

namespace Barnabas.Differential.Tests.Access;

/// <summary>A user of the secured brokers, with its ACLs.</summary>
internal sealed class Account
{
    /// <summary>In the order of their numbers, from <see cref="Acls.Read"/> on.</summary>
    private static readonly string[] s_operations =
    [
        "read", "write", "create", "delete", "alter", "describe", "cluster_action", "describe_configs", "alter_configs", "idempotent_write", "create_tokens", "describe_tokens",
    ];

    private Account(string name, params IEnumerable<CreateAclsRequest.AclCreation> acls)
    {
        (Name, Rules) = (name, [.. acls]);
        Rules.ForEach(acl => acl.Principal = $"User:{name}");
    }

    public static Account Super { get; } = new("super");

    public static Account Allowed { get; } = new("allowed", Acls.OnEverything(host: "127.0.0.1"));

    public static Account Denied { get; } = new("denied", [.. Acls.OnEverything(), .. Acls.OnEverything(permission: Acls.Deny)]);

    public static Account WithoutAcl { get; } = new("stranger");

    public static Account Anonymous { get; } = new("ANONYMOUS");

    public static Account[] Main { get; } = [Super, Allowed, Denied, WithoutAcl, Anonymous];

    /// <summary>Has all rights, but only on another host.</summary>
    public static Account Elsewhere { get; } = new("elsewhere", Acls.OnEverything(host: "10.0.0.7"));

    /// <summary>Besides the main ones, those that tell exactly which operation on which resource a request needs.</summary>
    public static Account[] All { get; } =
    [
        .. Main,
        Elsewhere,
        .. s_operations.Select(static (name, index) => new Account($"only_{name}", Acls.OnEverything((sbyte)(Acls.Read + index)))),
        AllBut("topics", Acls.Topic),
        AllBut("groups", Acls.Group),
        AllBut("cluster", Acls.Cluster),
        AllBut("transactions", Acls.TransactionalId),
        new("never_describes", [.. Acls.OnEverything(), .. Acls.OnEverything(Acls.Describe, Acls.Deny)]),
        new("only_sees_topics", [.. Acls.OnEverything().Where(static acl => acl.ResourceType != Acls.Topic), Acls.Of(Acls.Topic, "*", Acls.Describe)]),
        new("by_name", Acls.Of(Acls.Topic, Known.Topic), Acls.Of(Acls.Group, "known", pattern: Acls.Prefixed), Acls.Of(Acls.TransactionalId, Known.Transaction)),
        new("overruled", Acls.Of(Acls.Topic, Known.Topic), Acls.Of(Acls.Topic, "kn", Acls.Write, Acls.Deny, Acls.Prefixed)),
    ];

    public string Name { get; }

    public List<CreateAclsRequest.AclCreation> Rules { get; }

    public string Password => $"{Name}-secret";

    public bool IsAnonymous => this == Anonymous;

    /// <summary>The JAAS entry, without its semicolon.</summary>
    public string Login => $"org.apache.kafka.common.security.plain.PlainLoginModule required username=\"{Name}\" password=\"{Password}\"";

    public static Account Named(string name) => All.Single(account => account.Name == name);

    private static Account AllBut(string name, sbyte type) => new($"all_but_{name}", Acls.OnEverything().Where(acl => acl.ResourceType != type));
}
