using System.Text;
using System.Text.Json;
using Barnabas.Schemas.Languages;
using Barnabas.Schemas.Registry;

namespace Barnabas.Schemas.Rest;

/// <summary>One request, with everything that the routes need to decide on it, and the shapes of their responses.</summary>
internal sealed class Exchange(
    RegistryState state, SchemaParser parser, IRegistryAccess access, RequestTarget target, ReadOnlyMemory<byte> body, CancellationToken cancellation)
{
    // The copies of a body's text, and the nodes that its metadata becomes.
    private const int BytesPerBodyByte = 8;
    private const int BytesPerBodyValue = 128;

    /// <summary>Null if the call cannot be refused for its memory.</summary>
    public CallMemory? Memory { get; init; }

    public required PageMarks Marks { get; init; }

    public RegistryState State => state;

    public Catalog Catalog => state.Catalog;

    public SchemaParser Parser => parser;

    public Permissions Permissions => new(state.Catalog, access);

    public RequestTarget Target => target;

    public CancellationToken Cancellation => cancellation;

    public RegistryDecision Value(Action<Utf8JsonWriter> write)
    {
        var buffer = new ResponseBuffer(Memory);
        using (var json = new Utf8JsonWriter(buffer, RegistryJson.Compact))
        {
            write(json);
        }

        return Ok(buffer.ToArray());
    }

    public RegistryDecision Object(Action<Utf8JsonWriter> members) => Value(json =>
    {
        json.WriteStartObject();
        members(json);
        json.WriteEndObject();
    });

    public RegistryDecision List<T>(IEnumerable<T> items, Action<Utf8JsonWriter, T> write) => Value(json =>
    {
        json.WriteStartArray();
        foreach (var item in items)
        {
            write(json, item);
            if (json.BytesCommitted + json.BytesPending > RegistryApi.MaxListBytes)
            {
                throw new RegistryException(
                    RegistryErrorCode.TooLarge, $"The list is larger than {RegistryApi.MaxListBytes} bytes. Fetch it in pages, with 'offset' and 'limit'.");
            }
        }

        json.WriteEndArray();
    });

    public RegistryDecision List(IEnumerable<int> numbers) => List(numbers, (json, number) => json.WriteNumberValue(number));

    public RegistryDecision List(IEnumerable<string> texts) => List(texts, (json, text) => json.WriteStringValue(text));

    public JsonElement ReadBody()
    {
        Memory?.Borrow(((long)BytesPerBodyByte * body.Length) + ((long)BytesPerBodyValue * body.Span.CountAny(",[{"u8)));
        return body.IsEmpty ? throw new JsonException("It is empty.") : RegistryJson.ParseObject(body.Span);
    }

    /// <summary>The subject that a name in the request stands for.</summary>
    public SubjectName Subject(string name) => state.Settings.Resolve(target.Qualify(name));

    /// <summary>The requested page of the items of the subjects that <c>subjectPrefix</c> selects and the caller may see.</summary>
    public IEnumerable<T> PageOfSubjects<T>(string defaultPrefix, Func<Subject, IEnumerable<T>> itemsOf, int maxLimit = int.MaxValue)
    {
        var prefix = target.Qualify(target["subjectPrefix"] ?? defaultPrefix);
        prefix = prefix.Context == SubjectName.AnyContext && target.Context is { } context ? prefix with { Context = context } : prefix;
        var page = new PageMarks.Page(access.Rights, target.Listing, target.Offset);
        long end = page.Offset + target.Limit(maxLimit);
        var mark = Marks.Take(Catalog, page);
        long position = mark?.Position ?? 0;
        foreach (var subject in Catalog.StartingWith(prefix, from: mark?.Subject).Where(subject => Permissions.MaySee(subject.Name)))
        {
            long first = position;
            foreach (var item in itemsOf(subject))
            {
                if (position++ >= page.Offset)
                {
                    yield return item;
                }

                if (position == end)
                {
                    Marks.Add(Catalog, page with { Offset = end }, new PageMarks.Mark(subject.Name, first));
                    yield break;
                }
            }
        }
    }

    public RegistryDecision Version(SchemaVersion version) => Object(json => WriteVersion(json, version));

    /// <summary>The schema alone, not wrapped in JSON.</summary>
    public RegistryDecision Text(SchemaVersion version)
    {
        string text = Formatted(version).Text;
        Memory?.Keep(Encoding.UTF8.GetByteCount(text));
        return Ok(Encoding.UTF8.GetBytes(text));
    }

    public void WriteVersion(Utf8JsonWriter json, SchemaVersion version)
    {
        json.WriteString("subject", version.Subject.ToString());
        json.WriteNumber("version", version.Version);
        json.WriteNumber("id", version.Id);
        WriteSchema(json, version);
        if (version.Deleted)
        {
            json.WriteBoolean("deleted", true);
        }
    }

    public void WriteSchema(Utf8JsonWriter json, SchemaVersion version)
    {
        json.WriteString("guid", version.Schema.Guid);
        Formatted(version).Write(json, qualify: true);
    }

    private static RegistryDecision Ok(ReadOnlyMemory<byte> body) => new(new RegistryResponse(200, body), [], SafeWhenBehind: false);

    private SchemaContent Formatted(SchemaVersion version)
    {
        if (target["format"] is not { Length: > 0 } format)
        {
            return version.Content;
        }

        cancellation.ThrowIfCancellationRequested();
        try
        {
            return parser.Parse(Catalog, version.Content).Format(format) is { } text ? version.Content with { Text = text } : version.Content;
        }
        catch (InvalidSchemaException) when (version.Content.Type != SchemaType.Protobuf || format != "serialized")
        {
            // The client may be able to parse what we cannot. Only a client that expects base64 has no use for the stored text.
            return version.Content;
        }
    }
}
