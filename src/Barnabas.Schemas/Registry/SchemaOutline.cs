using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using Barnabas.Protocol.Configuration;
using Barnabas.Schemas.Languages;

namespace Barnabas.Schemas.Registry;

/// <summary>
/// A hash that all prints of a schema share, and that is cheap enough for replay. Different schemas may share it too,
/// so it only selects the few stored ones that are worth parsing. Stateless.
/// </summary>
internal static partial class SchemaOutline
{
    public static UInt128 Of(SchemaContent schema)
    {
        var contract = Fingerprint.Of([schema.TypeName, schema.Metadata, schema.RuleSet]);
        if (schema.Type == SchemaType.Protobuf)
        {
            return contract + Fingerprint.Of(ProtobufNames(schema.Text).Distinct().Order(StringComparer.Ordinal));
        }

        if (TryParse(schema) is not { } json)
        {
            return contract;
        }

        return contract + (schema.Type == SchemaType.Json ? Hash(json, sorted: true) : HashAvro(json));
    }

    /// <summary>Identifies a text as JSON, whatever its white space, escapes and notation of numbers.</summary>
    public static JsonSpelling SpellingOf(SchemaContent schema) => TryParse(schema) is { } json
        ? new JsonSpelling(Hash(json, sorted: false), Hash(json, sorted: true))
        : JsonSpelling.NotJson;

    private static UInt128 Hash(JsonElement json, bool sorted) =>
        Fingerprint.Of([new StringBuilder().AppendJson(json, sorted, number => JsonNumber.Of(number).ToString()).ToString()]);

    private static JsonElement? TryParse(SchemaContent schema)
    {
        try
        {
            return schema.Type is SchemaType.Avro or SchemaType.Json
                ? JsonText.ParseSchema(TextFile.WithoutMark(schema.Text), JsonCommentHandling.Skip)
                : null;
        }
        catch (InvalidSchemaException)
        {
            // Another registry may have stored any text.
            return null;
        }
    }

    /// <summary>Hashes each definition with only the names of the types in it, because a print may move definitions.</summary>
    private static UInt128 HashAvro(JsonElement root)
    {
        HashSet<string> defined = [];
        UInt128 definitions = 0;
        List<string?> use = [];
        Add(root, "", use);
        return definitions + Fingerprint.Of(use);

        void Add(JsonElement type, string space, List<string?> words)
        {
            string? kind = type.ValueKind == JsonValueKind.String ? type.GetString() : JsonText.TextOf(type, "type");
            string? name = kind is "record" or "error" or "enum" or "fixed" ? JsonText.TextOf(type, "name") : null;
            words.Add(ShortName(name ?? kind ?? ""));
            foreach (var branch in Items(type))
            {
                Add(branch, space, words);
            }

            if (kind is "array" or "map")
            {
                Add(Member(type, kind == "array" ? "items" : "values"), space, words);
            }
            else if (name is not null)
            {
                int dot = name.LastIndexOf('.');
                Define(type, ShortName(name), dot < 0 ? JsonText.TextOf(type, "namespace") ?? space : name[..dot]);
            }
        }

        void Define(JsonElement type, string name, string space)
        {
            // Every definition repeats its namespace, so a long one would multiply the work.
            string fullName = $"{JsonText.Shorten(space)}.{name}";
            if (!defined.Add(fullName))
            {
                return;
            }

            List<string?> words = [fullName, JsonText.TextOf(type, "doc")];
            string? kind = JsonText.TextOf(type, "type");
            words.AddRange(kind == "enum" ? Items(Member(type, "symbols")).Select(symbol => symbol.ToString()) : []);
            foreach (var field in kind is "record" or "error" ? Items(Member(type, "fields")) : [])
            {
                words.Add(JsonText.TextOf(field, "name"));
                Add(Member(field, "type"), space, words);
            }

            definitions += Fingerprint.Of(words);
        }
    }

    private static string ShortName(string name) => name[(name.LastIndexOf('.') + 1)..];

    private static JsonElement Member(JsonElement owner, string name) =>
        owner.ValueKind == JsonValueKind.Object && owner.TryGetProperty(name, out var member) ? member : default;

    private static IEnumerable<JsonElement> Items(JsonElement list) =>
        list.ValueKind == JsonValueKind.Array ? list.EnumerateArray() : Enumerable.Empty<JsonElement>();

    /// <summary>The package, the outermost types and their fields. A descriptor in base64 has none.</summary>
    private static List<string> ProtobufNames(string text)
    {
        List<string> names = [];
        int depth = 0;
        ReadOnlySpan<char> statement = [];
        ReadOnlySpan<char> previous = [];
        foreach (var match in ProtobufToken().EnumerateMatches(text))
        {
            var token = text.AsSpan(match.Index, match.Length);
            if (token[0] == '/')
            {
                continue;
            }

            bool isName = depth == 0 && statement is "package" or "message" or "enum";
            if (isName || (depth == 1 && token is "=" && statement is not "option"))
            {
                names.Add(previous.ToString());
            }

            depth += token is "{" or "[" ? 1 : 0;
            depth -= token is "}" or "]" ? 1 : 0;
            previous = token;
            if (token is ";" or "{" or "}")
            {
                statement = [];
            }
            else if (statement.IsEmpty)
            {
                statement = token;
            }
        }

        return names;
    }

    [GeneratedRegex("""//[^\n]*|/\*.*?(\*/|\z)|".*?((?<!\\)(\\\\)*"|\z)|'.*?((?<!\\)(\\\\)*'|\z)|\w+|[={}\[\];]""",
        RegexOptions.Singleline | RegexOptions.ExplicitCapture)]
    private static partial Regex ProtobufToken();

    /// <summary>The hashes of a JSON text with its keys as they are, and sorted.</summary>
    public sealed record JsonSpelling(UInt128 AsWritten, UInt128 Sorted)
    {
        public static JsonSpelling NotJson { get; } = new(0, 1);

        public bool IsSorted => AsWritten == Sorted;
    }
}
