namespace Barnabas.Client.Administration.Security;

/// <summary>An access control entry: who may or may not do what with which resource. Immutable.</summary>
/// <param name="ResourceType">The kind of resource.</param>
/// <param name="ResourceName">The resource's name, or * for all names.</param>
/// <param name="Principal">For example <c>User:alice</c>, or <c>User:*</c> foreverybody.</param>
/// <param name="Operation">The operation that is allowed or denied.</param>
public sealed record AclBinding(AclResourceType ResourceType, string ResourceName, string Principal, AclOperation Operation)
{
    public AclPatternType PatternType { get; init; } = AclPatternType.Literal;

    /// <summary>The client's address, or * for all addresses.</summary>
    public string Host { get; init; } = "*";

    public AclPermission Permission { get; init; } = AclPermission.Allow;
}
