using Barnabas.Schemas.Registry.Records;

namespace Barnabas.Schemas.Registry;

/// <summary>Decides which version and id a proposed schema gets.</summary>
internal sealed class Registration(RegistryState state, SchemaParser parser, Proposal proposal)
{
    private readonly Catalog _catalog = state.Catalog;
    private readonly Subject _subject = proposal.Subject;

    private string Context => _subject.Name.Context;

    /// <summary>The version that has the schema, and the record that creates it unless it exists.</summary>
    /// <param name="id">The id that the caller asks for.</param>
    /// <param name="version">The version that the caller asks for.</param>
    /// <param name="guid">The GUID that an imported schema had.</param>
    /// <param name="deleted">Whether an imported version was soft-deleted.</param>
    public (SchemaVersion Version, RegistryRecord? Record) Decide(int? id, int? version, Guid? guid, bool deleted)
    {
        // Serializers register at every start, so a known schema is accepted in every mode.
        var matches = proposal.Matches(includeDeleted: false);
        if (matches.FirstOrDefault(match => (id ?? match.Id) == match.Id && (version ?? match.Version) == match.Version) is { } known)
        {
            return (known, null);
        }

        _subject.Name.Validate(mayBeContext: false);
        state.Settings.DemandWritable(_subject.Name);
        var created = state.Settings.ModeOf(_subject.Name) == RegistryMode.Import ? Import(id, version, guid) with { Deleted = deleted } : Create(id, version);
        return (created, RecordValues.Schema(created));
    }

    private SchemaVersion Create(int? id, int? version)
    {
        if (id is not null)
        {
            throw NotPermitted($"Subject {_subject.Name} is not in import mode, so the request must not have an id.");
        }

        if (version is not null && version != NextVersion())
        {
            throw RegistryException.InvalidSchema($"the request asks for version {version}, but the next version of '{_subject.Name}' is {NextVersion()}.");
        }

        const string property = DataContracts.VersionProperty;
        var content = proposal.Completed;
        if (proposal.Sent.Metadata is null && DataContracts.Property(content.Metadata, property) is not null)
        {
            content = content with { Metadata = DataContracts.Merge(content.Metadata, $$$"""{"properties":{"{{{property}}}":"{{{NextVersion()}}}"}}""") };
        }

        var equal = proposal.FindEqual(content);
        if (equal is null)
        {
            proposal.Validate();
        }

        if (content.References.FirstOrDefault(to => _catalog[to.SubjectIn(Context)].Find(to.Version, includeDeleted: false) is null) is { } deleted)
        {
            throw RegistryException.InvalidSchema(
                $"reference '{deleted.Name}' needs version {deleted.Version} of subject '{deleted.Subject}', which is deleted.");
        }

        var check = new CompatibilityCheck(state, parser, proposal);
        if (check.AgainstSubject() is { Count: > 0 } reasons)
        {
            throw new RegistryException(
                RegistryErrorCode.Incompatible,
                $"Schema being registered is incompatible with an earlier schema for subject \"{_subject.Name}\" " +
                $"at level {check.Level.Name}. {string.Join(" ", reasons)}");
        }

        return new SchemaVersion(_subject.Name, NextVersion(), equal?.Id ?? NextId(), equal?.Schema ?? Store(content, null));
    }

    private SchemaVersion Import(int? requestedId, int? version, Guid? guid)
    {
        int id = requestedId ?? throw NotPermitted($"Subject {_subject.Name} is in import mode, so the request needs an id.");

        // The GUID depends on the text, so that stays as the other registry printed it. A descriptor in base64 is not text yet.
        bool isDescriptor = proposal.Sent.TypeName == SchemaContent.Protobuf && !proposal.Sent.Text.AsSpan().ContainsAny(';', '{');
        var content = isDescriptor || proposal.Normalize ? proposal.Printed : proposal.Sent;
        var holder = _catalog.WithId(Context, id).First;
        if (holder is not null && !proposal.Is(holder.Schema, content))
        {
            throw NotPermitted(
                $"Overwrite new schema with id {id} is not permitted. Import into another context, " +
                $"or permanently delete the versions that /schemas/ids/{id}/versions?deleted=true lists.");
        }

        int number = version ?? NextVersion();
        var replaced = _subject.Find(number, includeDeleted: true);
        if (replaced is not null && !proposal.Is(replaced.Schema, content))
        {
            throw NotPermitted($"Version {number} of subject {_subject.Name} has another schema. Delete it permanently first.");
        }

        if (replaced is not null && replaced.Id != id && _catalog.WithId(Context, replaced.Id)[1] is null)
        {
            throw NotPermitted(
                $"Version {number} of subject {_subject.Name} is the only one with id {replaced.Id}, which records may carry. " +
                "Import under another version, or delete this one permanently first.");
        }

        return new SchemaVersion(_subject.Name, number, id, holder?.Schema ?? Store(content, guid));
    }

    private StoredSchema Store(SchemaContent content, Guid? requested)
    {
        var schema = new StoredSchema(content, requested ?? SchemaGuid.Of(content));
        if (_catalog.WithGuid(schema.Guid).First is not { } other || other.Schema.Identity == schema.Identity)
        {
            return schema;
        }

        // The usual GUID ignores the language and the context of references, so different schemas can have the same one.
        var unique = SchemaGuid.FromNumber(schema.Identity);
        return requested is null && (_catalog.WithGuid(unique).First?.Schema.Identity ?? schema.Identity) == schema.Identity
            ? new StoredSchema(content, unique)
            : throw NotPermitted($"GUID {schema.Guid} belongs to another schema.");
    }

    private int NextVersion() =>
        _subject.HighestVersion < int.MaxValue ? _subject.HighestVersion + 1 : throw NotPermitted($"Subject {_subject.Name} has no versions left.");

    private int NextId() =>
        Math.Max(state.Ids.HighestIn(Context), state.Ids.Floor) is < int.MaxValue and var highest
            ? highest + 1
            : throw NotPermitted($"Context {Context} has no ids left.");

    private static RegistryException NotPermitted(string message) => new(RegistryErrorCode.NotPermitted, message);
}
