using System.Net;
using System.Text.Json.Nodes;
using Barnabas.Memory;
using Barnabas.Schemas.Languages;
using Barnabas.Schemas.Remote;
using Barnabas.Schemas.Rest;
using Barnabas.Schemas.Wire;
using static Barnabas.Schemas.Remote.SchemaSource;

namespace Barnabas.Operations.Decoding;

/// <summary>
/// Looks up the schemas that a topic's records name, each once, with the user's rights. Any bytes that begin with a zero seem to name one, so after a few
/// misses only the ids of the topic's own subject are looked up. It blocks, and is owned by one call of a search, so that nothing outlives a permission.
/// </summary>
internal sealed class TopicSchemas(RegistryCall? registry, string topic, TimeProvider time, CancellationToken cancellation)
{
    public const int MaxMisses = 8;

    private const int MaxSchemas = 256;
    private const string NoRegistry = "The bytes seem to name a schema, but no schema registry is known.";

    private static readonly string[] WordsOfCopies = ["dead-letter", "redrive", "retry", "dlq", "dlt"];
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(20);

    private readonly RegistryClient? _client = registry is null ? null : new(registry);
    private readonly Dictionary<(SchemaId, bool IsKey), KnownSchema> _known = [];
    private readonly Dictionary<(SchemaId, bool IsKey), Origin?> _origins = [];
    private readonly Subject _keys = new($"{topic}-key"), _values = new($"{topic}-value");
    private long _characters;
    private long _reserved;

    /// <summary>Why nothing more is looked up.</summary>
    private string? _halt = registry is null ? NoRegistry : null;

    /// <summary>Pays for the parsed schemas. Null if there is no budget.</summary>
    public MemoryLease? Memory { get; init; }

    /// <summary>The time spent waiting for the registry.</summary>
    public TimeSpan Waited { get; private set; }

    public TimeProvider Time => time;

    /// <summary>Why the registry is not asked again; null while it responds.</summary>
    public string? Outage { get; private set; }

    /// <summary>Whether the limits of schemas or of waiting are near, although the registry works.</summary>
    public bool IsExhausted => Outage is null && _client is not null && (_halt is not null || Waited > MaxWait / 2);

    public KnownSchema Find(SchemaId id, bool isKey)
    {
        if (_known.TryGetValue((id, isKey), out var known))
        {
            return known;
        }

        var subject = isKey ? _keys : _values;
        if (_halt is null && subject.Misses >= MaxMisses && !(subject.Ids ??= IdsOf(subject.Name)).Contains(id))
        {
            return new(id, subject.NotLookedUp);
        }

        if (_halt is not null)
        {
            return new(id, _halt);
        }

        known = Fetch(id, subject.Name);
        _known.Add((id, isKey), known);
        subject.Misses += known.Remote is null ? 1 : 0;
        _characters += known.Remote?.Size ?? 0;
        if (_known.Count >= MaxSchemas || _characters > SchemaLimits.MaxTotalSize)
        {
            _halt ??= "The schema was not looked up, because this page has needed too many others. Search from this offset on.";
        }

        return known;
    }

    /// <summary>
    /// Whether the id belongs to no subject that a serializer would use for this topic, by any naming strategy. False if
    /// the registry has failed, so that its error is shown.
    /// </summary>
    public bool IsForeign(SchemaId id, bool isKey)
    {
        var schema = Find(id, isKey);
        if (OriginOf(schema, isKey) is not { Subject: var subject })
        {
            return registry is null || _halt is null;
        }

        return !IsOfTopic(subject, schema, isKey);
    }

    /// <summary>A version that has the schema, preferably of the topic's own subject. Null if the registry names none.</summary>
    public Origin? OriginOf(KnownSchema schema, bool isKey)
    {
        if (_origins.TryGetValue((schema.Id, isKey), out var origin) || schema.Remote is null)
        {
            return origin;
        }

        string own = (isKey ? _keys : _values).Name;
        if (schema.Id.IsGuid)
        {
            var found = TryAsk(token => _client!.LookUpAsync(own, schema.Remote.Source, normalize: false, token));
            origin = found is null ? null : new(own, found.Version, found.Id);
        }
        else
        {
            var all = TryAsk(token => _client!.SendAsync(
                "GET",
                $"/schemas/ids/{schema.Id}/versions?deleted=true&subject={RegistryClient.Escape(own)}",
                null,
                json => json.AsArray().Select(item => new Origin((string)Member(item, "subject")!, (int)Member(item, "version"), schema.Id.Id)).ToList(),
                token));
            origin = all?.FindLast(candidate => IsNamed(candidate.Subject, own))
                ?? all?.FindLast(candidate => all.Count == 1 || IsOfTopic(candidate.Subject, schema, isKey))
                ?? all?.FirstOrDefault();
        }

        return _origins[(schema.Id, isKey)] = origin;
    }

    /// <summary>Returns the memory of the schemas, if the call goes on without them.</summary>
    public void Release()
    {
        Memory?.Shrink(_reserved);
        _reserved = 0;
    }

    private static bool IsNamed(string subject, string name) => subject == name || subject.EndsWith($":{name}", StringComparison.Ordinal);

    private bool IsOfTopic(string subject, KnownSchema schema, bool isKey)
    {
        var own = isKey ? _keys : _values;
        if (IsNamed(subject, own.Name) || HoldsCopiesOf(subject, isKey ? "-key" : "-value")
            || (schema.Parsed?.Name is { } name && (IsNamed(subject, name) || IsNamed(subject, $"{topic}-{name}"))))
        {
            return true;
        }

        own.Target ??= TargetOf(own.Name) ?? own.Name;
        return subject == own.Target;
    }

    /// <summary>Dead letters and retries keep the ids of the topic that their own is named after.</summary>
    private bool HoldsCopiesOf(string subject, string suffix) => subject.EndsWith(suffix, StringComparison.Ordinal)
        && topic.Contains(subject[(subject.LastIndexOf(':') + 1)..^suffix.Length], StringComparison.Ordinal)
        && WordsOfCopies.Any(word => topic.Contains(word, StringComparison.OrdinalIgnoreCase));

    /// <summary>A version names its real subject, and needs fewer rights than the setting with the alias.</summary>
    private string? TargetOf(string subject) => TryAsk(token => _client!.SendAsync(
        "GET", RegistryClient.VersionPath(subject, RegistryClient.Latest), null, json => (string?)json["subject"] ?? subject, token));

    private KnownSchema Fetch(SchemaId id, string subject)
    {
        RemoteSchema? remote = null;
        try
        {
            remote = Ask(token => _client!.GetAsync(id, subject, token).AsTask());
            _reserved += Memory is null ? 0 : remote.ParseWithin(Memory);
            return new(id, null, remote, remote.Parsed);
        }
        catch (MemoryLimitException e)
        {
            return new(id, $"Schema {id} was not parsed. {e.Message}");
        }
        catch (InvalidSchemaException e)
        {
            return new(id, $"Schema {id} cannot be parsed. {e.Message}", remote);
        }
        catch (RegistryException e)
        {
            return new(id, _halt ?? e switch
            {
                { Status: (int)HttpStatusCode.Forbidden } => $"You may not read schema {id}. {e.Message}",
                { ErrorCode: 40403 } => $"The bytes seem to name schema {id}, but the registry has no such schema that you may read.",
                _ => $"Schema {id} cannot be loaded. {e.Message}",
            });
        }
    }

    private HashSet<SchemaId> IdsOf(string subject) => TryAsk(token => _client!.SendAsync(
        "GET",
        $"/schemas?deleted=true&subjectPrefix={Uri.EscapeDataString(subject)}",
        null,
        json => json.AsArray().SelectMany(IdsIn).ToHashSet(),
        token)) ?? [];

    private static IEnumerable<SchemaId> IdsIn(JsonNode? version)
    {
        yield return new((int)Member(version, "id"));
        if (Guid.TryParse((string?)version!["guid"], out var guid))
        {
            yield return new(guid);
        }
    }

    /// <summary>For what a record can be shown without. Null if the registry refuses.</summary>
    private T? TryAsk<T>(Func<CancellationToken, Task<T>> call)
        where T : class
    {
        try
        {
            return Ask(call);
        }
        catch (RegistryException)
        {
            return null;
        }
    }

    /// <summary>A registry that is down or slow is not asked again, so that it holds a page up only once.</summary>
    private T Ask<T>(Func<CancellationToken, Task<T>> call)
    {
        long began = time.GetTimestamp();
        using CancellationTokenSource timeout = new(Waited < MaxWait ? MaxWait - Waited : TimeSpan.Zero, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellation, timeout.Token);
        try
        {
            either.Token.ThrowIfCancellationRequested();
            return call(either.Token).GetAwaiter().GetResult();
        }
        catch (OperationCanceledException e) when (!cancellation.IsCancellationRequested)
        {
            _halt = $"The schema registry has not responded within {MaxWait.TotalSeconds} s.";
            Outage = _halt;
            throw new RegistryException((int)HttpStatusCode.GatewayTimeout, 0, _halt, e);
        }
        catch (RegistryException e) when (e.IsRetriable)
        {
            _halt = $"The schema registry is unavailable. {e.Message}";
            Outage = _halt;
            throw;
        }
        finally
        {
            Waited += time.GetElapsedTime(began);
        }
    }

    internal sealed record Origin(string Subject, int Version, int Id);

    /// <summary>Keys and values count their misses apart, so that numeric keys do not keep the values from being decoded.</summary>
    private sealed class Subject(string name)
    {
        public string Name => name;

        public string NotLookedUp { get; } =
            $"The bytes seem to name a schema that is not under the subject {name}. It was not looked up, because {MaxMisses} other ids were unknown.";

        /// <summary>The subject that it is an alias of, or its own name. Null until it is needed.</summary>
        public string? Target { get; set; }

        public int Misses { get; set; }

        public HashSet<SchemaId>? Ids { get; set; }
    }
}
