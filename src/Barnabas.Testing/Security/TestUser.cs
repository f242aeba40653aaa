using System.Collections.Immutable;
using Barnabas.Client.Administration;
using Barnabas.Client.Administration.Security;

namespace Barnabas.Testing;

/// <summary>A user of a secure <see cref="KafkaCluster"/>, who may do nothing but what the methods here allow. Immutable.</summary>
/// <param name="Name">Letters, digits, '.', '_' and '-', beginning with a letter. ACLs know the user as <c>User:</c> and this name.</param>
public sealed record TestUser(string Name)
{
    /// <summary>The super user that every secure cluster has. The cluster's own clients are this user unless they are told to be another.</summary>
    public const string Admin = "admin";

    /// <summary>For PLAIN and SCRAM: the name followed by <c>-secret</c>, unless set.</summary>
    public string Password { get; init; } = $"{Name}-secret";

    /// <summary>The ACLs that the cluster starts with for this user.</summary>
    public ImmutableList<AclBinding> Acls { get; init; } = [];

    /// <summary>Returns the user with the right to produce to a topic.</summary>
    public TestUser Writes(string topic) => May(AclOperation.Write, AclResourceType.Topic, topic);

    /// <summary>Returns the user with the right to consume a topic, in one group or in any.</summary>
    public TestUser Reads(string topic, string group = "*") => May(AclOperation.Read, AclResourceType.Topic, topic).May(AclOperation.Read, AclResourceType.Group, group);

    /// <summary>Returns the user with one more right. The name <c>*</c> stands for all resources of the type.</summary>
    public TestUser May(AclOperation operation, AclResourceType type, string name) => this with { Acls = Acls.Add(new(type, name, $"User:{Name}", operation)) };

    /// <summary>The name alone, without the password.</summary>
    public override string ToString() => Name;
}
