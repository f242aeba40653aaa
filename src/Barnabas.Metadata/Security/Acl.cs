namespace Barnabas.Metadata.Security;

/// <summary>The names and numbers that have a meaning in ACLs and their filters. Stateless.</summary>
internal static class Acl
{
    /// <summary>As a literal resource name it matches every resource of the type, and as a host it matches every address.</summary>
    public const string Wildcard = "*";

    /// <summary>Matches every principal, including those of other types.</summary>
    public const string Everybody = "User:*";

    /// <summary>The name of the only resource of type <see cref="ResourceType.Cluster"/>.</summary>
    public const string ClusterName = "kafka-cluster";

    /// <summary>In a filter: any resource type, pattern type, operation or permission.</summary>
    public const sbyte Any = 1;

    /// <summary>The pattern type of a filter for all ACLs that apply to a name.</summary>
    public const sbyte Match = 2;

    public const sbyte Literal = 3;
    public const sbyte Prefixed = 4;

    public const sbyte Deny = 2;
    public const sbyte Allow = 3;

    public const sbyte AllOperations = 2;
    public const sbyte Read = 3;
    public const sbyte Write = 4;
    public const sbyte Delete = 6;
    public const sbyte Alter = 7;
    public const sbyte Describe = 8;
    public const sbyte DescribeConfigs = 10;
    public const sbyte AlterConfigs = 11;

    /// <summary>TWO_PHASE_COMMIT.</summary>
    public const sbyte LastOperation = 15;
}
