using Barnabas.Protocol.MetadataRecords;

namespace Barnabas.Broker.Authorization;

/// <summary>What the ACLs say about one access. Immutable.</summary>
/// <param name="Rule">The ACL that decides; null if none is about this principal, host and operation.</param>
/// <param name="HasAcls">Whether the resource has any ACL, for anybody.</param>
internal readonly record struct Verdict(AccessControlEntryRecord? Rule, bool HasAcls);
