using Barnabas.Client;
using Barnabas.Schemas.Remote;
using Barnabas.Schemas.Wire;

namespace Barnabas.Operations.Records;

/// <summary>Looks up the schemas for the keys or the values of a target topic, each once. Blocks; owned by one thread.</summary>
internal sealed class TargetSchemas(RegistryClient registry, string subject, Action<string> warn, CancellationToken cancellation)
{
    /// <summary>Arbitrary bytes can seem to name any number of ids.</summary>
    private const int MaxIds = 1000;

    private readonly Dictionary<SchemaId, RemoteSchema?> _byId = [];
    private readonly Dictionary<SchemaId, RemoteVersion?> _versions = [];
    private Lazy<RemoteVersion?>? _latest;
    private RegistryException? _outage;

    public string Subject => subject;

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

    /// <summary>
    /// The record's own schema, unless the topic's subject lacks that schema: the id may come from another registry.
    /// Then it is the subject's latest version. Null if there is neither.
    /// </summary>
    public SchemaCodec? CodecFor(SchemaLabel? label, bool prefersGuid)
    {
        if (label is not null && Find(label.Id) is { } own && (Latest is null || IsInSubject(label.Id, own)))
        {
            string name = _versions.GetValueOrDefault(label.Id) is { } known ? $"version {known.Version} of {subject}" : $"schema {label.Id}";
            return new SchemaCodec(own.Parsed, label.Id, label.Message) { Name = name };
        }

        if (Latest is not { } latest || Find(new SchemaId(latest.Id)) is not { } schema)
        {
            return null;
        }

        SchemaId id = prefersGuid && latest.Guid is { } guid ? new SchemaId(guid) : new SchemaId(latest.Id);
        return new SchemaCodec(schema.Parsed, id, label?.Message) { Name = $"version {latest.Version} of {subject}" };
    }

    public bool IsInSubject(SchemaId id, RemoteSchema schema)
    {
        if (!_versions.TryGetValue(id, out RemoteVersion? version))
        {
            version = Ask(() => registry.LookUpAsync(subject, schema.Source, normalize: false, cancellation));
            _versions[id] = version;
        }

        return version is not null;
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
