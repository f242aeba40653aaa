using Barnabas.Schemas.Languages;

namespace Barnabas.Schemas.Registry;

/// <summary>
/// A schema that a caller sent for a subject, to be looked up, checked or registered. Another registry may have accepted
/// what we cannot parse, so that is an error only once <see cref="Parsed"/> is needed.
/// </summary>
internal sealed class Proposal
{
    private readonly SchemaParser _parser;
    private readonly RegistryState _state;
    private readonly ParsedSchema? _parsed;
    private readonly Exception? _failure;
    private readonly UInt128? _print;
    private readonly bool _statesVersion;

    /// <summary>Checks the references and parses the schema.</summary>
    /// <param name="state">The registry.</param>
    /// <param name="parser">Parses this schema and the stored ones.</param>
    /// <param name="permissions">The caller must be able to read the references, because the schema would make them readable.</param>
    /// <param name="subject">Not an alias.</param>
    /// <param name="sent">Without a text, it stands for the latest version with other metadata or rules.</param>
    /// <param name="normalize">Whether the request asks for it. The configuration can too.</param>
    /// <param name="cancellation">Ends searches and checks, whose work grows with the number of stored schemas.</param>
    public Proposal(
        RegistryState state, SchemaParser parser, Permissions permissions, SubjectName subject, SchemaContent sent, bool normalize,
        CancellationToken cancellation)
    {
        (_state, _parser, Cancellation) = (state, parser, cancellation);
        Subject = state.Catalog[subject];
        Normalize = normalize || state.Settings.Inherited(subject, config => config.Normalize) == true;
        var latest = Subject.Find(SchemaVersion.Latest, includeDeleted: false)?.Content;
        if (string.IsNullOrWhiteSpace(sent.Text))
        {
            sent = latest is not null && (sent.Metadata ?? sent.RuleSet) is not null
                ? latest with { Metadata = sent.Metadata, RuleSet = sent.RuleSet }
                : throw RegistryException.InvalidSchema("the request has no 'schema'.");
        }

        if (sent.References.Count > SchemaLimits.MaxReferences)
        {
            throw RegistryException.InvalidSchema($"it has more than {SchemaLimits.MaxReferences} references.");
        }

        Sent = sent with { References = [.. sent.References.Select(reference => Pin(reference, permissions)).Distinct()] };
        if (Sent.References.CountBy(reference => reference.Name).FirstOrDefault(name => name.Value > 1).Key is { } repeated)
        {
            throw RegistryException.InvalidSchema($"two references are named '{repeated}'.");
        }

        try
        {
            _parsed = parser.Parse(state.Catalog, Sent);
            _print = Sent.IdentifyPrint(_parsed, Normalize);
        }
        catch (Exception failure) when (failure is InvalidSchemaException or RegistryException { Code: RegistryErrorCode.TooLarge })
        {
            _failure = failure;
        }

        _statesVersion = DataContracts.Property(Sent.Metadata, DataContracts.VersionProperty) is not null;
        Completed = Printed with
        {
            Metadata = Complete(config => config.DefaultMetadata, Sent.Metadata ?? latest?.Metadata, config => config.OverrideMetadata),
            RuleSet = Complete(config => config.DefaultRuleSet, Sent.RuleSet ?? latest?.RuleSet, config => config.OverrideRuleSet),
        };
    }

    public Subject Subject { get; }

    public bool Normalize { get; }

    /// <summary>With the caller's text.</summary>
    public SchemaContent Sent { get; }

    /// <summary>With our print, and with the metadata and rules that it inherits from the latest version and the configuration.</summary>
    public SchemaContent Completed { get; }

    /// <summary>With our print, if it can be parsed.</summary>
    public SchemaContent Printed => _parsed is null ? Sent : Sent.Printed(_parsed, Normalize);

    /// <exception cref="InvalidSchemaException">It cannot be parsed.</exception>
    public ParsedSchema Parsed => _parsed ?? throw _failure!;

    public CancellationToken Cancellation { get; }

    private SchemaOutline.JsonSpelling Spelling => field ??= SchemaOutline.SpellingOf(Sent);

    /// <summary>The subject's versions that have this schema: live ones before deleted ones, and then the newest first.</summary>
    public IEnumerable<SchemaVersion> Matches(bool includeDeleted) => MatchesAmong(Subject.NewestFirst(includeDeleted: false))
        .Concat(includeDeleted ? MatchesAmong(Subject.NewestFirst(includeDeleted: true).Where(version => version.Deleted)) : []);

    /// <summary>Whether a stored schema has this text, and the metadata and rules of <paramref name="contract"/>.</summary>
    public bool Is(StoredSchema stored, SchemaContent contract) =>
        stored.Content.Metadata == contract.Metadata && stored.Content.RuleSet == contract.RuleSet && HasText(stored);

    /// <summary>A version in any subject of the context whose id a new version with this content can share.</summary>
    public SchemaVersion? FindEqual(SchemaContent content)
    {
        var (catalog, context) = (_state.Catalog, Subject.Name.Context);

        // Only parsing recognizes what another registry printed. A stored descriptor has the outline of an empty file.
        string[] texts = Sent.Type == SchemaType.Protobuf ? [content.Text, Sent.Text, ""] : [content.Text, Sent.Text];
        var similar = texts.Distinct().Select(text => SchemaOutline.Of(content with { Text = text })).Distinct()
            .SelectMany(outline => catalog.WithOutline(context, outline).All())
            .DistinctBy(other => other.Id).OrderBy(other => other.Id);
        return Subject.NewestFirst(includeDeleted: true).Where(old => old.Deleted && Is(old.Schema, content))
            .Concat(catalog.WithIdentity(context, content.Identify()).All())
            .Concat(catalog.WithIdentity(context, (content with { Text = Sent.Text }).Identify()).All())
            .Concat(similar.Where(other => Is(other.Schema, content)))
            .Concat(similar.Where(other => HasTextAsJson(other.Schema)))
            .FirstOrDefault(other => !catalog.IsAmbiguous(context, other.Id));
    }

    /// <summary>Refuses mistakes that parsing tolerates. Call it only for a schema that the registry does not have yet.</summary>
    public void Validate()
    {
        SchemaParser.ReferencesOf(_state.Catalog, Sent).ValidateAsNew();
        Parsed.ValidateAfter(ParseLatest, isStrict: Normalize);
    }

    /// <summary>The error for a look-up without a match.</summary>
    public Exception NotFound() => _failure ?? new RegistryException(RegistryErrorCode.SchemaNotFound, "Schema not found");

    private ParsedSchema? ParseLatest() => Subject.Find(SchemaVersion.Latest, includeDeleted: false) is { } latest
        && SchemaParser.Summarize(_state.Catalog, latest.Schema, _parser) != StoredSchema.Summary.Unparsable
            ? _parser.Parse(_state.Catalog, latest.Content)
            : null;

    private IEnumerable<SchemaVersion> MatchesAmong(IEnumerable<SchemaVersion> versions)
    {
        var candidates = versions.Where(version => HasContract(version.Content, Sent) || HasContract(version.Content, Completed));
        return candidates.Where(version => HasText(version.Schema))
            .Concat(candidates.Where(version => HasTextWhenInlined(version.Schema)))
            .Concat(candidates.Where(version => HasTextAsJson(version.Schema)));
    }

    private bool HasContract(SchemaContent stored, SchemaContent contract)
    {
        Cancellation.ThrowIfCancellationRequested();
        return stored.RuleSet == contract.RuleSet && (stored.Metadata == contract.Metadata
            || (!_statesVersion && DataContracts.WithoutVersion(stored.Metadata) == DataContracts.WithoutVersion(contract.Metadata)));
    }

    /// <summary>Compares our prints of both sides, because another registry may have printed the stored one.</summary>
    private bool HasText(StoredSchema stored)
    {
        Cancellation.ThrowIfCancellationRequested();
        return stored.Content.TypeName == Sent.TypeName
            && ((stored.Content.Text == Completed.Text && stored.Content.References.SequenceEqual(Completed.References))
                || (_parsed is not null && HasPrint(SchemaParser.Summarize(_state.Catalog, stored, _parser))));
    }

    /// <summary>Karapace stores JSON with sorted keys, and its producers go on sending them in their own order.</summary>
    private bool HasTextAsJson(StoredSchema stored)
    {
        if (stored.Content.TypeName != Sent.TypeName || Spelling == SchemaOutline.JsonSpelling.NotJson)
        {
            return false;
        }

        bool isSame = stored.Spelling.IsSorted ? stored.Spelling.Sorted == Spelling.Sorted : _parsed is null && stored.Spelling == Spelling;
        return isSame && stored.Content.References.ToHashSet().SetEquals(Sent.References);
    }

    /// <summary>Generated Avro classes define all their types themselves, so their serializers know nothing of references.</summary>
    private bool HasTextWhenInlined(StoredSchema stored) =>
        Sent is { TypeName: SchemaContent.Avro, References: [] } && stored.Content is { TypeName: SchemaContent.Avro, References.Count: > 0 }
        && HasPrint(_parser.SummarizeInlined(_state.Catalog, stored));

    private bool HasPrint(StoredSchema.Summary summary) => (Normalize ? summary.NormalizedPrint : summary.Print) == _print;

    private string? Complete(Func<ScopeConfig, string?> defaults, string? own, Func<ScopeConfig, string?> overrides) => DataContracts.Merge(
        DataContracts.Merge(_state.Settings.Inherited(Subject.Name, defaults), own), _state.Settings.Inherited(Subject.Name, overrides));

    /// <summary>Replaces "latest" with a number, so that the schema's meaning never changes.</summary>
    private SchemaReference Pin(SchemaReference reference, Permissions permissions)
    {
        var subject = reference.SubjectIn(Subject.Name.Context);
        permissions.DemandReading(subject, reference.Version);
        return _state.Catalog[subject].Find(reference.Version, includeDeleted: reference.Version != SchemaVersion.Latest) is { } target
            ? reference with { Version = target.Version }
            : throw RegistryException.InvalidSchema(
                $"reference '{reference.Name}' needs version {reference.Version} of subject '{subject}', which does not exist.");
    }
}
