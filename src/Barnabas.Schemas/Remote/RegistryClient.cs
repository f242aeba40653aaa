using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Barnabas.Proxies;
using Barnabas.Schemas.Languages;
using Barnabas.Schemas.Registry;
using Barnabas.Schemas.Rest;
using Barnabas.Schemas.Wire;
using static Barnabas.Schemas.Remote.SchemaSource;

namespace Barnabas.Schemas.Remote;

/// <summary>
/// The REST API as methods, over any <see cref="RegistryCall"/>. Every method throws <see cref="RegistryException"/> if the registry refuses. Thread-safe.
/// </summary>
/// <remarks>
/// Only look-ups by id or GUID are cached: a subject's version numbers start again after a permanent deletion. The cache answers without asking for
/// permission, so users with different rights must not share a client.
/// </remarks>
internal sealed class RegistryClient(RegistryCall call, int maxCachedSchemas = 1000, long maxCachedCharacters = 16 << 20)
{
    public const int Latest = -1;

    private readonly BoundedCache<(string Subject, SchemaId Id), RemoteSchema> _schemas = new(maxCachedSchemas, maxCachedCharacters);

    /// <summary>A subject as one segment of a path.</summary>
    public static string Escape(string subject) =>
        subject is "." or ".." ? subject.Replace(".", "%2E", StringComparison.Ordinal) : Uri.EscapeDataString(subject);

    /// <summary>The schema with an id of the default context, or with a GUID.</summary>
    public ValueTask<RemoteSchema> GetAsync(SchemaId id, CancellationToken cancellation) => GetAsync(id, null, cancellation);

    /// <summary>The schema that an id or a GUID stands for in a subject, which may be an alias or in any context.</summary>
    public ValueTask<RemoteSchema> GetAsync(SchemaId id, string? subject, CancellationToken cancellation)
    {
        subject ??= "";
        return _schemas.TryGet((subject, id), out var schema) ? new(schema) : new(FetchAsync(id, subject, cancellation));
    }

    /// <summary>The schema of a version, with its references.</summary>
    public async ValueTask<RemoteSchema> GetAsync(RemoteVersion version, CancellationToken cancellation)
    {
        var key = (version.Subject, new SchemaId(version.Id));
        if (_schemas.TryGet(key, out var cached))
        {
            return cached;
        }

        var schema = await ResolveAsync(version.Source, version.Subject, cancellation).ConfigureAwait(false);
        return _schemas.Add(key, schema, schema.Size);
    }

    /// <summary>A live version by its number, or <see cref="Latest"/>.</summary>
    public Task<RemoteVersion> GetVersionAsync(string subject, int version, CancellationToken cancellation) =>
        GetVersionAsync(subject, version, deleted: false, cancellation);

    /// <summary>A version that may be soft-deleted, if <paramref name="deleted"/> is true.</summary>
    public Task<RemoteVersion> GetVersionAsync(string subject, int version, bool deleted, CancellationToken cancellation) =>
        SendAsync("GET", VersionPath(subject, version) + (deleted ? "?deleted=true" : ""), null, json => ReadVersion(subject, json), cancellation);

    /// <summary>The numbers of the live versions. Empty if the subject does not exist.</summary>
    public async Task<int[]> ListVersionsAsync(string subject, CancellationToken cancellation)
    {
        try
        {
            var path = $"/subjects/{Escape(subject)}/versions";
            return await SendAsync("GET", path, null, json => json.AsArray().GetValues<int>().ToArray(), cancellation).ConfigureAwait(false);
        }
        catch (RegistryException e) when (e.IsNotFound)
        {
            return [];
        }
    }

    /// <summary>Registers a schema, unless the subject has it already.</summary>
    public Task<(int Id, Guid? Guid)> RegisterAsync(string subject, SchemaSource schema, bool normalize, CancellationToken cancellation) =>
        SendAsync("POST", RegistrationPath(subject, normalize), schema.ToJson(), ReadIds, cancellation);

    /// <summary>The version of the subject that has this schema.</summary>
    public Task<RemoteVersion> LookUpAsync(string subject, SchemaSource schema, bool normalize, CancellationToken cancellation) =>
        SendAsync("POST", $"/subjects/{Escape(subject)}{Normalize(normalize)}", schema.ToJson(), json => ReadVersion(subject, json), cancellation);

    /// <summary>
    /// The ids with which to write a schema: registers it, or only looks it up. <c>Stored</c> has the rules that it has in the
    /// registry, and is null if the response has only the ids.
    /// </summary>
    public async Task<(int Id, Guid? Guid, SchemaSource? Stored)> FindAsync(
        string subject, SchemaSource schema, bool register, bool normalize, CancellationToken cancellation)
    {
        if (register)
        {
            return await SendAsync("POST", RegistrationPath(subject, normalize), schema.ToJson(), Read, cancellation).ConfigureAwait(false);
        }

        var found = await LookUpAsync(subject, schema, normalize, cancellation).ConfigureAwait(false);
        return (found.Id, found.Guid, found.Source);

        static (int, Guid?, SchemaSource?) Read(JsonNode json)
        {
            var (id, guid) = ReadIds(json);
            return (id, guid, json["schema"] is null ? null : FromJson(json));
        }
    }

    /// <summary>Fetches what a schema refers to. A reference that names no context is in that of <paramref name="subject"/>.</summary>
    public async Task<RemoteSchema> ResolveAsync(SchemaSource schema, string? subject, CancellationToken cancellation)
    {
        try
        {
            var resolver = new ReferenceResolver(schema.Type, subject ?? "", ReferencesOf(schema));
            while (resolver.Missing is { } reference)
            {
                var target = await FetchReferenceAsync(reference, cancellation).ConfigureAwait(false);
                resolver.Supply(target.Text, ReferencesOf(target));
            }

            return new RemoteSchema(schema, resolver.Resolve());
        }
        catch (InvalidSchemaException e)
        {
            throw new RegistryException(422, (int)RegistryErrorCode.InvalidSchema, e.Message, e);
        }
    }

    /// <summary>Any other call. <paramref name="read"/> may cast freely: a response of the wrong shape becomes a <see cref="RegistryException"/>.</summary>
    public async Task<T> SendAsync<T>(string method, string target, JsonNode? body, Func<JsonNode, T> read, CancellationToken cancellation)
    {
        RegistryRequest request = new(method, target, body is null ? default : Encoding.UTF8.GetBytes(body.ToJsonString()));
        var response = await call(request, cancellation).ConfigureAwait(false);
        if (response.Status is < 200 or > 299)
        {
            throw RegistryException.From(response);
        }

        try
        {
            return read(JsonNode.Parse(response.Body.Span) ?? throw new FormatException("It is null."));
        }
        catch (Exception e) when (e is JsonException or FormatException or InvalidOperationException or ArgumentException)
        {
            var message = $"Cannot read the response to {method} {target}. Check that {RegistrySettings.UrlKey} is the URL of a schema registry. {e.Message}";
            throw new RegistryException(502, 0, message + ProxyRule.AdviceFor(response.Url), e);
        }
    }

    public static string VersionPath(string subject, int version) =>
        $"/subjects/{Escape(subject)}/versions/{(version == Latest ? "latest" : version.ToString(CultureInfo.InvariantCulture))}";

    public static string SchemaPath(SchemaId id, string subject)
    {
        var query = subject.Length > 0 ? "?subject=" + Escape(subject) : "";
        return id.IsGuid ? $"/schemas/guids/{id}" : $"/schemas/ids/{id}{query}";
    }

    private static string RegistrationPath(string subject, bool normalize) => $"/subjects/{Escape(subject)}/versions{Normalize(normalize)}";

    private static IEnumerable<SchemaReference> ReferencesOf(SchemaSource schema) =>
        schema.References.Select(reference => new SchemaReference(reference.Name, reference.Subject, reference.Version));

    private async Task<RemoteSchema> FetchAsync(SchemaId id, string subject, CancellationToken cancellation)
    {
        var source = await SendAsync("GET", SchemaPath(id, subject), null, FromJson, cancellation).ConfigureAwait(false);
        var schema = await ResolveAsync(source, subject, cancellation).ConfigureAwait(false);
        return _schemas.Add((subject, id), schema, schema.Size);
    }

    private async Task<SchemaSource> FetchReferenceAsync(SchemaReference reference, CancellationToken cancellation)
    {
        // A soft-deleted schema still decodes its records, and what it refers to may have been soft-deleted after it.
        var path = VersionPath(reference.Subject, reference.Version) + "?deleted=true";
        var (source, subject) = await SendAsync("GET", path, null, json => (FromJson(json), (string?)json["subject"]), cancellation)
            .ConfigureAwait(false);
        if (subject is null || subject == reference.Subject)
        {
            return source;
        }

        // The subject may have become an alias since. A reference keeps its meaning, and lists follow no alias.
        var list = $"/schemas?deleted=true&subjectPrefix={Escape(reference.Subject)}";
        return await SendAsync("GET", list, null, FindOwn, cancellation).ConfigureAwait(false) ?? source;

        SchemaSource? FindOwn(JsonNode versions) => versions.AsArray()
            .Where(item => (string?)Member(item, "subject") == reference.Subject && (int)Member(item, "version") == reference.Version)
            .Select(item => FromJson(item!)).FirstOrDefault();
    }

    private static string Normalize(bool normalize) => normalize ? "?normalize=true" : "";

    private static (int Id, Guid? Guid) ReadIds(JsonNode json) =>
        ((int)Member(json, "id"), (string?)json["guid"] is { Length: > 0 } guid ? Guid.Parse(guid) : null);

    private static RemoteVersion ReadVersion(string subject, JsonNode json)
    {
        var (id, guid) = ReadIds(json);
        return new RemoteVersion(subject, (int)Member(json, "version"), id, guid, FromJson(json));
    }
}
