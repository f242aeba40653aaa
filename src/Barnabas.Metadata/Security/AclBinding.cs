using Barnabas.Metadata.Records;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.MetadataRecords;

namespace Barnabas.Metadata.Security;

/// <summary>An ACL without its id: allows or denies an operation, for a principal and host, on the resources that match a pattern. Immutable.</summary>
internal readonly record struct AclBinding(ResourceType Type, string Name, sbyte PatternType, string Principal, string Host, sbyte Operation, sbyte Permission)
{
    /// <summary>Why the ACL cannot be created; null if it can.</summary>
    public string? Error => this switch
    {
        _ when !Enum.IsDefined(Type) => $"An ACL cannot have resource type {(sbyte)Type}.",
        { PatternType: not (Acl.Literal or Acl.Prefixed) } => "The pattern of an ACL must be literal or prefixed.",
        { Operation: < Acl.AllOperations or > Acl.LastOperation } => $"An ACL cannot have operation {Operation}.",
        { Permission: not (Acl.Allow or Acl.Deny) } => "An ACL must either allow or deny.",
        { Type: ResourceType.Cluster, Name: not Acl.ClusterName } => $"The cluster resource must be named {Acl.ClusterName}.",
        { Name: "" } => "The resource name is empty. Use the literal name * for all resources of a type.",
        _ when RecordText.IsTooLong(Name) || RecordText.IsTooLong(Principal) || RecordText.IsTooLong(Host) => RecordText.TooLong,
        _ when !Principal.Contains(':') => $"The principal '{Principal}' has no type. Write it as User:{Principal}.",
        _ => null,
    };

    public static AclBinding Of(AccessControlEntryRecord acl) =>
        new((ResourceType)acl.ResourceType, acl.ResourceName, acl.PatternType, acl.Principal, acl.Host, acl.Operation, acl.PermissionType);

    public static AclBinding Of(CreateAclsRequest.AclCreation acl) =>
        new((ResourceType)acl.ResourceType, acl.ResourceName, acl.ResourcePatternType, acl.Principal, acl.Host, acl.Operation, acl.PermissionType);

    public static AclBinding Of(DeleteAclsResponse.DeleteAclsMatchingAcl acl) =>
        new((ResourceType)acl.ResourceType, acl.ResourceName, acl.PatternType, acl.Principal, acl.Host, acl.Operation, acl.PermissionType);

    public AccessControlEntryRecord ToRecord(Guid id) => new()
    {
        Id = id,
        ResourceType = (sbyte)Type,
        ResourceName = Name,
        PatternType = PatternType,
        Principal = Principal,
        Host = Host,
        Operation = Operation,
        PermissionType = Permission,
    };
}
