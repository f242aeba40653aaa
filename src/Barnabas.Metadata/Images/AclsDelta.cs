using System.Collections.Immutable;
using Barnabas.Metadata.Security;
using Barnabas.Protocol.MetadataRecords;

namespace Barnabas.Metadata.Images;

/// <summary>Changes to access control entries. Owned by whoever owns the <see cref="MetadataDelta"/>.</summary>
internal sealed class AclsDelta(AclsImage image)
{
    private readonly ImmutableDictionary<Guid, AccessControlEntryRecord>.Builder _entries = image.Entries.ToBuilder();
    private AclIndex _index = image.Index;

    internal void Replay(AccessControlEntryRecord record)
    {
        _index = (_entries.TryGetValue(record.Id, out var replaced) ? _index.Without(replaced) : _index).With(record);
        _entries[record.Id] = record;
    }

    internal void Replay(RemoveAccessControlEntryRecord record)
    {
        if (!_entries.Remove(record.Id, out var removed))
        {
            throw new MetadataRecordException($"A {nameof(RemoveAccessControlEntryRecord)} names entry {record.Id}, which does not exist.");
        }

        _index = _index.Without(removed);
    }

    internal AclsImage Apply() => new(_entries.ToImmutable()) { Index = _index };
}
