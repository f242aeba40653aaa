using Barnabas.Metadata.Control;
using Barnabas.Metadata.Images;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.MetadataRecords;

namespace Barnabas.Metadata.Security;

/// <summary>Selects ACLs to describe or delete. Null and <see cref="Acl.Any"/> match everything; a wildcard matches only a wildcard. Immutable.</summary>
internal sealed record AclFilter(sbyte Type, string? Name, sbyte PatternType, string? Principal, string? Host, sbyte Operation, sbyte Permission)
{
    public ApiError Error => this is
    {
        Type: >= Acl.Any and <= (sbyte)ResourceType.User,
        PatternType: >= Acl.Any and <= Acl.Prefixed,
        Operation: >= Acl.Any and <= Acl.LastOperation,
        Permission: >= Acl.Any and <= Acl.Allow,
    }
        ? ApiError.None
        : new(ErrorCode.InvalidRequest, "The filter has an unknown resource type, pattern type, operation or permission.");

    /// <summary>Returns the ACLs that match, in an order that is the same on every node.</summary>
    public IEnumerable<AccessControlEntryRecord> Find(AclsImage acls) => CandidatesIn(acls)
        .Where(Matches)
        .OrderBy(static acl => acl.ResourceName, StringComparer.Ordinal)
        .ThenBy(static acl => acl.Id);

    /// <summary>Returns the ACLs that have to be compared with this filter.</summary>
    internal IEnumerable<AccessControlEntryRecord> CandidatesIn(AclsImage acls) =>
        Name is not null ? acls.Index.ApplyingTo(Name) : Principal is not null ? acls.Index.Naming(Principal) : acls.Entries.Values;

    private bool Matches(AccessControlEntryRecord acl) =>
        (Type == Acl.Any || Type == acl.ResourceType)
        && (PatternType is Acl.Any or Acl.Match || PatternType == acl.PatternType)
        && (Name is null || PatternType == Acl.Match || Name == acl.ResourceName)
        && (Principal is null || Principal == acl.Principal)
        && (Host is null || Host == acl.Host)
        && (Operation == Acl.Any || Operation == acl.Operation)
        && (Permission == Acl.Any || Permission == acl.PermissionType);
}
