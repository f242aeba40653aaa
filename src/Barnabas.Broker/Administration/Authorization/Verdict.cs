using Barnabas.Protocol.MetadataRecords;

namespace Barnabas.Broker.Authorization;

/// <summary>The result of evaluating the ACLs for one access. Immutable.</summary>
/// <param name="Rule">The deciding ACL; null if none matches this principal, host and operation.</param>
/// <param name="HasAcls">Whether the resource has any ACL, for anybody.</param>
internal readonly record struct Verdict(AccessControlEntryRecord? Rule, bool HasAcls);
