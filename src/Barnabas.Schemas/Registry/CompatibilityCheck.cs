using Barnabas.Schemas.Languages;

namespace Barnabas.Schemas.Registry;

/// <summary>Applies a subject's compatibility level to a new schema. An empty list of reasons means that it is compatible.</summary>
internal sealed class CompatibilityCheck(RegistryState state, SchemaParser parser, Proposal proposal)
{
    private const int MaxReasons = 50;

    public CompatibilityLevel Level { get; } = state.Settings.LevelOf(proposal.Subject.Name);

    /// <summary>The reasons against the newest version that the level demands and the schema does not fit.</summary>
    public IReadOnlyList<string> AgainstSubject()
    {
        var versions = proposal.Subject.NewestFirst(includeDeleted: false).Where(IsInGroup);
        return (Level.Transitive ? versions : versions.Take(1)).Select(Against).FirstOrDefault(reasons => reasons.Count > 0) ?? [];
    }

    public IReadOnlyList<string> Against(SchemaVersion old)
    {
        proposal.Cancellation.ThrowIfCancellationRequested();
        if (!(Level.Backward || Level.Forward) || !IsInGroup(old))
        {
            return [];
        }

        if (old.Content.TypeName != proposal.Sent.TypeName)
        {
            return [$"SCHEMA_TYPE_CHANGED: version {old.Version} is {old.Content.TypeName}, but the new schema is {proposal.Sent.TypeName}."];
        }

        // This holds even for a schema that was taken over and cannot be parsed.
        if (old.Content.Text == proposal.Sent.Text && old.Content.References.SequenceEqual(proposal.Sent.References))
        {
            return [];
        }

        ParsedSchema parsed;
        try
        {
            parsed = parser.Parse(state.Catalog, old.Content);
        }
        catch (InvalidSchemaException failure)
        {
            return [$"Version {old.Version} cannot be parsed, so nothing can be checked against it. Delete it, or set the level to NONE. {failure.Message}"];
        }

        var backward = Level.Backward ? parser.CheckReading(proposal.Parsed, parsed) : [];
        var forward = Level.Forward ? parser.CheckReading(parsed, proposal.Parsed) : [];
        return
        [
            .. Describe(backward, $"The new schema cannot read data of version {old.Version}"),
            .. Describe(forward, $"Version {old.Version} cannot read data of the new schema"),
        ];
    }

    private static IEnumerable<string> Describe(IReadOnlyList<Incompatibility> reasons, string direction) =>
        reasons.Take(MaxReasons).Select(reason => $"{direction}: {reason.Rule} at {reason.Path}: {reason.Description}");

    private bool IsInGroup(SchemaVersion old) =>
        state.Settings.Inherited(proposal.Subject.Name, config => config.CompatibilityGroup) is not { Length: > 0 } property
        || DataContracts.Property(proposal.Completed.Metadata, property) is not { } group
        || DataContracts.Property(old.Content.Metadata, property) == group;
}
