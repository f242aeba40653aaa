using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;

namespace Barnabas.Schemas.Languages.Json;

/// <summary>JSON Schema's view of values: their types, and when two are equal.</summary>
internal static class JsonValues
{
    private static readonly (string Name, JsonTypes Types)[] Names =
    [
        ("null", JsonTypes.Null), ("boolean", JsonTypes.Boolean), ("number", JsonTypes.Number), ("integer", JsonTypes.Integer),
        ("string", JsonTypes.String), ("array", JsonTypes.Array), ("object", JsonTypes.Object),
    ];

    public static JsonTypes TypeOf(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Null => JsonTypes.Null,
        JsonValueKind.Number => value.TryGetInt64(out _) || JsonNumber.Of(value).IsInteger ? JsonTypes.Integer : JsonTypes.Fraction,
        JsonValueKind.String => JsonTypes.String,
        JsonValueKind.Array => JsonTypes.Array,
        JsonValueKind.Object => JsonTypes.Object,
        _ => JsonTypes.Boolean,
    };

    /// <summary><see cref="JsonTypes.None"/> if there is no such type.</summary>
    public static JsonTypes TypeNamed(string name) => Array.Find(Names, type => type.Name == name).Types;

    public static string Describe(JsonTypes types) => types == JsonTypes.All
        ? "any type"
        : string.Join(" or ", Names.Where(type => types.HasFlag(type.Types == JsonTypes.Number ? JsonTypes.Fraction : type.Types))
            .Where(type => type.Types != JsonTypes.Integer || !types.HasFlag(JsonTypes.Fraction)).Select(static type => type.Name));

    public static IEnumerable<JsonTypes> Each(JsonTypes types) =>
        Enumerable.Range(0, 7).Select(static bit => (JsonTypes)(1 << bit)).Where(type => types.HasFlag(type));

    /// <summary>The same text for equal values: <c>1.0</c> equals <c>1</c>, and the order of members does not count.</summary>
    public static string KeyOf(JsonElement value) => value.ValueKind == JsonValueKind.String
        ? JsonPrinter.TextOf(value, sorted: false)
        : AppendKey(new StringBuilder(), value).ToString();

    private static StringBuilder AppendKey(StringBuilder key, JsonElement value)
    {
        RuntimeHelpers.EnsureSufficientExecutionStack();
        return value.ValueKind switch
        {
            JsonValueKind.Number => key.Append(JsonNumber.Of(value).ToString()),
            JsonValueKind.Array => value.EnumerateArray().Aggregate(key.Append('['), static (key, item) => AppendKey(key.Separate(), item)).Append(']'),
            JsonValueKind.Object => JsonText.Members(value).OrderBy(static member => member.Key, StringComparer.Ordinal)
                .Aggregate(key.Append('{'), static (key, member) => AppendKey(key.AppendName(member.Key), member.Value)).Append('}'),
            _ => key.AppendJson(value, sorted: false),
        };
    }
}
