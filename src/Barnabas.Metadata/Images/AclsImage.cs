using System.Collections.Immutable;
using Barnabas.Metadata.Security;
using Barnabas.Protocol.MetadataRecords;

namespace Barnabas.Metadata.Images;

/// <summary>Access control entries by id, kept as their records, which are never modified. Immutable.</summary>
internal sealed record AclsImage(ImmutableDictionary<Guid, AccessControlEntryRecord> Entries)
{
    public static AclsImage Empty { get; } = new(ImmutableDictionary<Guid, AccessControlEntryRecord>.Empty);

    /// <summary>The entries by resource. A delta passes on the index that it has kept up to date; without one it is built at first use.</summary>
    internal AclIndex Index
    {
        get => field ??= Entries.Values.Aggregate(AclIndex.Empty, static (index, acl) => index.With(acl));
        init;
    }

    public bool Equals(AclsImage? other) => Entries == other?.Entries;

    public override int GetHashCode() => Entries.GetHashCode();
}
