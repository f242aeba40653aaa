using System.Text.Json;
using static Barnabas.Schemas.Languages.JsonText;
using Attributes = System.Collections.Generic.OrderedDictionary<string, System.Text.Json.JsonElement>;

namespace Barnabas.Schemas.Languages.Avro;

/// <summary>
/// Builds the graph of a schema and its references. It resolves names as Java's Avro does,
/// and leaves the rules of structure to <see cref="AvroLibrary"/>.
/// </summary>
internal sealed class AvroParser
{
    private const int MaxNameLength = 1000;

    private static readonly string[] TypeAttributes = ["type", "name", "namespace", "doc", "aliases", "fields", "symbols", "items", "values", "size"];
    private static readonly string[] EnumAttributes = [.. TypeAttributes, "default"];
    private static readonly string[] FieldAttributes = ["name", "type", "doc", "default", "order", "aliases"];

    private static readonly Dictionary<string, AvroType> Primitives = Enum.GetValues<AvroKind>().Where(static kind => kind <= AvroKind.String)
        .Select(static kind => new AvroType(kind, kind.ToString().ToLowerInvariant())).ToDictionary(static type => type.Name, StringComparer.Ordinal);

    private readonly Dictionary<string, AvroType> _named = new(StringComparer.Ordinal);
    private readonly HashSet<AvroType> _defined = [];
    private readonly AvroLibrary _library = new();
    private readonly List<AvroType> _definitions = [];

    /// <summary>Every use of a name repeats its namespace, so a long one multiplies the size of a schema.</summary>
    private readonly WorkBudget _nameCharacters = new(
        SchemaLimits.MaxTotalSize,
        static () => new InvalidSchemaException($"The schema's full names have more than {SchemaLimits.MaxTotalSize} characters together."));

    private string _place = "the schema";

    /// <summary>The records, enums and fixed types that the last text defined.</summary>
    public IReadOnlyList<AvroType> Definitions => _definitions;

    /// <summary>The error for each invalid name in the last text.</summary>
    public IReadOnlyDictionary<string, string> InvalidNames => _library.InvalidNames;

    /// <summary>Parses a text, which may use the types of earlier ones.</summary>
    public AvroType Parse(string text, bool isReference)
    {
        JsonElement json = ParseSchema(text, JsonCommentHandling.Skip);
        _definitions.Clear();
        _library.InvalidNames.Clear();
        Declare(json, "", isReference);
        AvroType root = Read(json, "");
        foreach (AvroType definition in _definitions)
        {
            _library.CheckDefinition(definition);
            AvroType first = _named[definition.FullName];
            if (first != definition && AvroPrinter.PrintDefinition(first) != AvroPrinter.PrintDefinition(definition))
            {
                throw new InvalidSchemaException(
                    $"The type {definition} is defined twice, in different ways. Rename one, or use only its name the second time.");
            }
        }

        _library.CheckUse(root, "the schema");
        return root;
    }

    /// <summary>Whether Avro uses the name itself, so that a type with this name must be written with its namespace.</summary>
    public static bool IsKeyword(string name) => Primitives.ContainsKey(name) || NamedKind(name) is not null || name is "array" or "map" or "union";

    private static AvroKind? NamedKind(string? type) => type switch
    {
        "record" or "error" => AvroKind.Record,
        "enum" => AvroKind.Enum,
        "fixed" => AvroKind.Fixed,
        _ => null,
    };

    private static KeyValuePair<string, JsonElement>[] PropertiesOf(Attributes attributes, string[] reserved) =>
        [.. attributes.Where(attribute => !reserved.Contains(attribute.Key))];

    /// <summary>Finds every definition first, because a name may be used before it is defined.</summary>
    private void Declare(JsonElement json, string space, bool isReference)
    {
        if (json.ValueKind == JsonValueKind.Array)
        {
            foreach (JsonElement branch in json.EnumerateArray())
            {
                Declare(branch, space, isReference);
            }
        }

        string? type = TextOf(json, "type");
        if (type is "array" or "map" && json.TryGetProperty(type == "array" ? "items" : "values", out JsonElement element))
        {
            Declare(element, space, isReference);
        }

        if (NamedKind(type) is not { } kind)
        {
            return;
        }

        AvroType named = NewNamed(json, kind, space, isReference);
        if (_named.TryAdd(named.FullName, named))
        {
            _library.Declare(named);
        }

        if (kind == AvroKind.Record && json.TryGetProperty("fields", out JsonElement fields) && fields.ValueKind == JsonValueKind.Array)
        {
            foreach (JsonElement field in fields.EnumerateArray())
            {
                if (field.ValueKind == JsonValueKind.Object && field.TryGetProperty("type", out JsonElement fieldType))
                {
                    Declare(fieldType, named.Namespace, isReference);
                }
            }
        }
    }

    private string Qualify(string name, string space)
    {
        _nameCharacters.Spend(name.Length + space.Length);
        return name.Contains('.') ? name.TrimStart('.') : space.Length == 0 ? name : $"{space}.{name}";
    }

    private AvroType NewNamed(JsonElement json, AvroKind kind, string space, bool isReference)
    {
        string name = TextOf(json, "name") ?? throw new InvalidSchemaException($"A record, enum or fixed needs a \"name\": {Show(json)}");
        string fullName = Qualify(name, TextOf(json, "namespace") ?? space);
        if (fullName.Length > MaxNameLength || Primitives.ContainsKey(fullName))
        {
            string reason = fullName.Length > MaxNameLength ? $"longer than {MaxNameLength} characters" : "a primitive type";
            throw new InvalidSchemaException($"A type cannot be named '{Shorten(fullName)}', which is {reason}.");
        }

        int dot = fullName.LastIndexOf('.');
        return new AvroType(kind, fullName[(dot + 1)..], fullName[..Math.Max(dot, 0)]) { IsReferenced = isReference };
    }

    private AvroType Read(JsonElement json, string space)
    {
        AvroType type = json.ValueKind switch
        {
            JsonValueKind.String => Find(json.GetString()!, space),
            JsonValueKind.Array => ReadUnion(json, space),
            JsonValueKind.Object => ReadObject(json, space),
            JsonValueKind.Null => throw Invalid("null is not a type. Write \"null\", with quotes."),
            _ => throw Invalid($"{Show(json)} is not a type."),
        };
        if (type is { IsNamed: true, Namespace: "" } && space.Length > 0 && _named.ContainsKey(Qualify(type.Name, space)))
        {
            type.IsShadowed = true;
        }

        return type;
    }

    private AvroType Find(string name, string space) =>
        Primitives.GetValueOrDefault(name) ?? _named.GetValueOrDefault(Qualify(name, space)) ?? _named.GetValueOrDefault(name)
        ?? throw Invalid(NamedKind(name) is not null || name is "array" or "map"
            ? $"'{name}' is not a type by itself. Write \"type\": {{\"type\": \"{name}\", …}}."
            : $"the type '{Shorten(name)}' is unknown. Define it, or add a reference to the subject that does.");

    private AvroType ReadUnion(JsonElement json, string space)
    {
        NamedList<AvroType> branches = new(json.EnumerateArray().Select(branch => Read(branch, space)), static branch => branch.FullName);
        return new AvroType(AvroKind.Union, "union") { Branches = branches };
    }

    private AvroType ReadObject(JsonElement json, string space)
    {
        string name = TextOf(json, "type") ?? throw Invalid($"\"type\" must be the name of a type in {Show(json)}");
        Attributes attributes = Members(json);
        if (NamedKind(name) is { } kind)
        {
            return ReadDefinition(json, attributes, NewNamed(json, kind, space, isReference: false));
        }

        AvroType type = name switch
        {
            "array" => new AvroType(AvroKind.Array, name) { Element = Read(Required(attributes, "items"), space) },
            "map" => new AvroType(AvroKind.Map, name) { Element = Read(Required(attributes, "values"), space) },
            _ => Primitives.TryGetValue(name, out AvroType? primitive) ? new AvroType(primitive.Kind, name) : Find(name, space),
        };
        if (!type.IsNamed)
        {
            type.Properties = PropertiesOf(attributes, TypeAttributes);
            type.Logical = AvroLogicalType.Of(type, attributes);
        }

        return type;
    }

    /// <summary>Fills in the declared type, or <paramref name="repetition"/> if that has been done, for a later comparison of the two.</summary>
    private AvroType ReadDefinition(JsonElement json, Attributes attributes, AvroType repetition)
    {
        AvroType declared = _named[repetition.FullName];
        AvroType type = _defined.Add(declared) ? declared : repetition;
        string outerPlace = _place;
        _place = $"the type {type}";
        _definitions.Add(type);
        type.IsError = TextOf(json, "type") == "error";
        type.Doc = TextOf(json, "doc");
        type.Aliases = [.. Strings(attributes, "aliases").Select(alias => Qualify(alias, type.Namespace)).Distinct()];
        type.Properties = PropertiesOf(attributes, type.Kind == AvroKind.Enum ? EnumAttributes : TypeAttributes);
        if (type.Kind == AvroKind.Record)
        {
            type.Fields = new(Items(Required(attributes, "fields"), "fields").Select(field => ReadField(field, type)), static field => field.Name);
        }
        else if (type.Kind == AvroKind.Enum)
        {
            Required(attributes, "symbols");
            type.Symbols = new(Strings(attributes, "symbols"), static symbol => symbol);
            type.DefaultSymbol = TextOf(json, "default");
        }
        else
        {
            JsonElement size = Required(attributes, "size");
            type.Size = size.ValueKind == JsonValueKind.Number && size.TryGetInt32(out int bytes) && bytes >= 0
                ? bytes
                : throw Invalid($"\"size\" must be a number of bytes, not {Show(size)}.");
            type.Logical = AvroLogicalType.Of(type, attributes);
        }

        _place = outerPlace;
        return declared;
    }

    private AvroField ReadField(JsonElement json, AvroType record)
    {
        _place = $"the type {record}";
        string name = TextOf(json, "name") ?? throw Invalid($"a field needs a \"name\": {Show(json)}");
        _place = $"the field {record}.{Shorten(name)}";
        Attributes attributes = Members(json);
        AvroType type = Read(Required(attributes, "type"), record.Namespace);
        return new AvroField(Limit(name), type)
        {
            Doc = TextOf(json, "doc"),
            Default = attributes.TryGetValue("default", out JsonElement value) ? value : null,
            Order = (attributes.ContainsKey("order") ? TextOf(json, "order")?.ToLowerInvariant() : "ascending") switch
            {
                "ascending" => null,
                ("descending" or "ignore") and var order => order,
                _ => throw Invalid("\"order\" must be ascending, descending or ignore."),
            },
            Aliases = [.. Strings(attributes, "aliases").Distinct()],
            Properties = PropertiesOf(attributes, FieldAttributes),
        };
    }

    private string Limit(string name) => name.Length <= MaxNameLength ? name : throw Invalid($"'{Shorten(name)}' is longer than {MaxNameLength} characters.");

    private JsonElement Required(Attributes attributes, string name) =>
        attributes.TryGetValue(name, out JsonElement value) ? value : throw Invalid($"\"{name}\" is missing.");

    private JsonElement.ArrayEnumerator Items(JsonElement json, string name) =>
        json.ValueKind == JsonValueKind.Array ? json.EnumerateArray() : throw Invalid($"\"{name}\" must be an array.");

    private IEnumerable<string> Strings(Attributes attributes, string name) => attributes.TryGetValue(name, out JsonElement json)
        ? Items(json, name).Select(
            item => item.ValueKind == JsonValueKind.String ? Limit(item.GetString()!) : throw Invalid($"\"{name}\" must hold only strings."))
        : [];

    private InvalidSchemaException Invalid(string problem) => new($"In {_place}, {problem}");
}
