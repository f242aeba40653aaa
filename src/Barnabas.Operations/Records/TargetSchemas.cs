using Barnabas.Client;
using Barnabas.Schemas.Languages;
using Barnabas.Schemas.Remote;
using Barnabas.Schemas.Wire;

namespace Barnabas.Operations.Records;

/// <summary>Looks up the schemas for the keys or the values of a target topic, each once. Blocks; owned by one thread.</summary>
internal sealed class TargetSchemas(
    RegistryClient registry, string topic, string subject, Action<string> warn, CancellationToken cancellation)
{
    /// <summary>Arbitrary bytes can seem to name any number of ids.</summary>
    private const int MaxIds = 1000;

    private readonly Dictionary<SchemaId, RemoteSchema?> _byId = [];
    private readonly Dictionary<SchemaId, RemoteVersion?> _versions = [];
    private readonly HashSet<RemoteSchema> _parsed = [];
    private readonly HashSet<(RemoteSchema, string? Message)> _writable = [];
    private readonly RecordSubjects _recordSubjects = new(registry, topic, subject, cancellation);
    private Lazy<RemoteVersion?>? _latest;
    private RegistryException? _outage;
    private bool _isLatestWritable;

    public string Subject => subject;

    /// <inheritdoc cref="ImportOptions.BeforeParsing"/>
    public Action<RemoteSchema>? BeforeParsing { get; init; }

    /// <summary>Null if the topic has no subject, or after an <see cref="Outage"/>.</summary>
    public RemoteVersion? Latest => (_latest ??= new Lazy<RemoteVersion?>(FindLatest)).Value;

    /// <summary>False until <see cref="Latest"/> has been looked up.</summary>
    public bool LacksSubject => _latest is { IsValueCreated: true, Value: null } && _outage is null;

    /// <summary>Why the registry could not say whether the subject exists. It is then not asked again.</summary>
    public RegistryException? Outage => Latest is null ? _outage : null;

    public RemoteSchema? Find(SchemaId id)
    {
        if (!_byId.TryGetValue(id, out RemoteSchema? schema) && _byId.Count < MaxIds && Outage is null)
        {
            schema = Ask(() => registry.GetAsync(id, subject, cancellation).AsTask());
            _byId[id] = schema;
        }

        return schema;
    }

    /// <exception cref="InvalidSchemaException">The registry holds a schema that we cannot parse.</exception>
    public ParsedSchema Parse(RemoteSchema schema)
    {
        if (_parsed.Add(schema))
        {
            BeforeParsing?.Invoke(schema);
        }

        return schema.Parsed;
    }

    /// <summary>
    /// The record's own schema, unless the topic's subject lacks that schema: the id may come from another registry.
    /// Then it is the subject's latest version. Null if there is neither. <c>isInUse</c> says that the topic has such records.
    /// </summary>
    public SchemaCodec? CodecFor(SchemaLabel? label, bool prefersGuid, bool isInUse = false)
    {
        if (label is not null && Find(label.Id) is { } own && (Latest is null || isInUse || IsInSubject(label.Id, own)))
        {
            string name = _versions.GetValueOrDefault(label.Id) is { } known ? $"version {known.Version} of {subject}" : $"schema {label.Id}";
            return new SchemaCodec(own, label.Id, label.Message) { Name = name };
        }

        if (Latest is not { } latest || Find(new SchemaId(latest.Id)) is not { } schema)
        {
            return null;
        }

        return CodecOf(latest, schema, prefersGuid) with { Message = label?.Message };
    }

    /// <summary>The latest version of another subject. Null if there is none.</summary>
    public SchemaCodec? CodecOf(string other, bool prefersGuid) =>
        Ask(() => registry.GetVersionAsync(other, RegistryClient.Latest, cancellation)) is { } version
        && Ask(() => registry.GetAsync(version, cancellation).AsTask()) is { } schema
            ? CodecOf(version, schema, prefersGuid)
            : null;

    /// <summary>Whether the subject has this schema, or a record of the same name.</summary>
    public bool HasType(SchemaId id, RemoteSchema schema) => Latest is { } latest
        && (id == new SchemaId(latest.Id)
            || (Parse(schema).Name is { } name && Find(new SchemaId(latest.Id)) is { } newest && Parse(newest).Name == name)
            || IsInSubject(id, schema));

    public bool IsInSubject(SchemaId id, RemoteSchema schema)
    {
        if (!_versions.TryGetValue(id, out RemoteVersion? version))
        {
            version = Ask(() => registry.LookUpAsync(subject, schema.Source, normalize: false, cancellation));
            _versions[id] = version;
        }

        return version is not null;
    }

    /// <summary>Call this before anything goes to the topic that its writer has not already encoded.</summary>
    /// <exception cref="EncryptionRuleException">The subject demands encryption.</exception>
    public void CheckRules()
    {
        if (!_isLatestWritable && Latest is { Source: { Rules: not [] } latest })
        {
            Blocking.Wait(() => new RuleCheck(registry, subject, cancellation).CheckAsync(latest));
            _isLatestWritable = true;
        }
    }

    /// <summary>Call this before encoding. It warns of the rules that are not executed.</summary>
    /// <exception cref="EncryptionRuleException">The schema, or a subject of its records, demands encryption.</exception>
    public void CheckRules(SchemaCodec codec)
    {
        CheckRules();
        if (_writable.Contains((codec.Registered, codec.Message)))
        {
            return;
        }

        var check = new RuleCheck(registry, codec.Subject ?? subject, cancellation) { Owner = codec.Subject ?? codec.Name };
        DataRule[] skipped = Blocking.Wait(() => check.CheckAsync(codec.Registered.Source));
        Blocking.Wait(() => _recordSubjects.CheckAsync(codec));
        foreach (DataRule rule in skipped)
        {
            warn(rule.NotExecutedFor(check.Owner));
        }

        _writable.Add((codec.Registered, codec.Message));
    }

    /// <summary>Call this before the first value goes to the topic without a schema.</summary>
    /// <exception cref="EncryptionRuleException">The subject of one of the topic's types demands encryption.</exception>
    public void CheckRulesOfAllTypes()
    {
        if (Outage is null)
        {
            Blocking.Wait(() => _recordSubjects.CheckAllAsync(
                (schema, type) => Parse(schema).Name == type || TypeChoice.HasMessage(schema.Parsed, type)));
        }
    }

    private SchemaCodec CodecOf(RemoteVersion version, RemoteSchema schema, bool prefersGuid)
    {
        SchemaId id = prefersGuid && version.Guid is { } guid ? new SchemaId(guid) : new SchemaId(version.Id);
        Parse(schema);
        return new SchemaCodec(schema, id) { Name = $"version {version.Version} of {version.Subject}", Subject = version.Subject };
    }

    private RemoteVersion? FindLatest()
    {
        try
        {
            return Ask(() => registry.GetVersionAsync(subject, RegistryClient.Latest, cancellation));
        }
        catch (RegistryException e)
        {
            _outage = e;
            warn($"The records cannot be checked against {subject}. {e.Message}");
            return null;
        }
    }

    private T? Ask<T>(Func<Task<T>> call)
        where T : class
    {
        try
        {
            return Blocking.Wait(call);
        }
        catch (RegistryException e) when (e.IsNotFound)
        {
            return null;
        }
        catch (RegistryException e) when (e.Status == 403)
        {
            warn($"You may not read the subject {subject}, so the records are not checked against a schema.");
            return null;
        }
    }
}
