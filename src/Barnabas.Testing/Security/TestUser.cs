using System.Collections.Immutable;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Security;

namespace Barnabas.Testing;

/// <summary>A user of a secure <see cref="KafkaCluster"/>, who has only the permissions that the methods here grant. Immutable.</summary>
/// <param name="Name">Letters, digits, '.', '_' and '-', beginning with a letter. The principal in ACLs is <c>User:</c> followed by this name.</param>
public sealed record TestUser(string Name)
{
    /// <summary>The super user that every secure cluster has. The cluster's own clients log in as this user by default.</summary>
    public const string Admin = "admin";

    /// <summary>For PLAIN and SCRAM: the name followed by <c>-secret</c>, unless set.</summary>
    public string Password { get; init; } = $"{Name}-secret";

    /// <summary>The ACLs that the cluster starts with for this user.</summary>
    public ImmutableList<AclBinding> Acls { get; init; } = [];

    /// <summary>Returns the user with permission to produce to a topic.</summary>
    public TestUser Writes(string topic) => May(AclOperation.Write, AclResourceType.Topic, topic);

    /// <summary>Returns the user with permission to consume a topic, in one group or in any.</summary>
    public TestUser Reads(string topic, string group = "*") => May(AclOperation.Read, AclResourceType.Topic, topic).May(AclOperation.Read, AclResourceType.Group, group);

    /// <summary>Returns the user with one more permission. The name <c>*</c> stands for all resources of the type.</summary>
    public TestUser May(AclOperation operation, AclResourceType type, string name) => this with { Acls = Acls.Add(new(type, name, $"User:{Name}", operation)) };

    /// <summary>The name alone, without the password.</summary>
    public override string ToString() => Name;
}
