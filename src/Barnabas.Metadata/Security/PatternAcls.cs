using System.Collections.Immutable;
using Barnabas.Protocol.MetadataRecords;

namespace Barnabas.Metadata.Security;

/// <summary>The ACLs of one resource pattern, by principal. Immutable.</summary>
internal readonly struct PatternAcls
{
    private readonly ImmutableDictionary<string, ImmutableArray<AccessControlEntryRecord>>? _byPrincipal;

    private PatternAcls(ImmutableDictionary<string, ImmutableArray<AccessControlEntryRecord>> byPrincipal) => _byPrincipal = byPrincipal.IsEmpty ? null : byPrincipal;

    public bool IsEmpty => _byPrincipal is null;

    public IEnumerable<AccessControlEntryRecord> All => _byPrincipal?.Values.SelectMany(static acls => acls) ?? [];

    public ImmutableArray<AccessControlEntryRecord> Of(string principal) => _byPrincipal is not null && _byPrincipal.TryGetValue(principal, out var acls) ? acls : [];

    public PatternAcls With(AccessControlEntryRecord acl) => Set(acl.Principal, Of(acl.Principal).Add(acl));

    public PatternAcls Without(AccessControlEntryRecord acl) => Set(acl.Principal, Of(acl.Principal).Remove(acl));

    private PatternAcls Set(string principal, ImmutableArray<AccessControlEntryRecord> acls)
    {
        var before = _byPrincipal ?? ImmutableDictionary<string, ImmutableArray<AccessControlEntryRecord>>.Empty;
        return new(acls.IsEmpty ? before.Remove(principal) : before.SetItem(principal, acls));
    }
}
