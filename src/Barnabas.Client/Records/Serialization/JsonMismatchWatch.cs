using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Barnabas.Client.Records.Serialization;

/// <summary>
/// Finds the values that may have an object of which no name matches, so that <see cref="JsonNameMatcher"/> need not parse the others.
/// A value that begins like the first matching one needs no reading, and any other is read up to its first matching name.
/// Nested objects are left to <see cref="Closed"/>. Thread-safe.
/// </summary>
internal sealed class JsonMismatchWatch(JsonTypeInfo type)
{
    private const int MaxOpeningBytes = 256;

    private static readonly ConditionalWeakTable<JsonTypeInfo, JsonTypeInfo> ClosedTypes = [];

    private readonly HashSet<string> _names = NamesOf(type);

    /// <summary>The bytes of an earlier value up to and including its first matching name.</summary>
    private byte[]? _opening;

    /// <summary>
    /// Metadata that fails at any unknown name in a nested object that could be read as empty. Null if every value needs the matcher,
    /// which the reader decides once a valid value has had such a name.
    /// </summary>
    public JsonTypeInfo? Closed { get; set; } = JsonLossGuard.IsResolved(type) ? ClosedTypes.GetValue(type, Close) : type;

    /// <summary>Returns a reader for whatever JSON the type's own options may accept.</summary>
    public static Utf8JsonReader Open(ReadOnlySpan<byte> bytes, JsonTypeInfo type) => new(
        bytes,
        new JsonReaderOptions { AllowTrailingCommas = true, CommentHandling = JsonCommentHandling.Skip, MaxDepth = type.Options.MaxDepth });

    /// <summary>Whether the outermost object has names, but none of the type.</summary>
    /// <exception cref="JsonException">The JSON is malformed.</exception>
    public bool Suspects(ReadOnlySpan<byte> bytes) =>
        _names.Count > 0 && !(_opening is { } opening && bytes.StartsWith(opening)) && HasOnlyOtherNames(bytes);

    private bool HasOnlyOtherNames(ReadOnlySpan<byte> bytes)
    {
        Utf8JsonReader json = Open(bytes, type);
        if (!json.Read() || json.TokenType != JsonTokenType.StartObject)
        {
            return false;
        }

        bool hasOthers = false;
        Span<char> buffer = stackalloc char[JsonShape.MaxNameLength];
        while (json.Read() && json.TokenType == JsonTokenType.PropertyName)
        {
            Span<char> name = buffer[..CopyName(json, buffer)];
            if (_names.GetAlternateLookup<ReadOnlySpan<char>>().Contains(name))
            {
                _opening ??= json.BytesConsumed <= MaxOpeningBytes ? bytes[..(int)json.BytesConsumed].ToArray() : null;
                return false;
            }

            hasOthers |= !name.SequenceEqual(type.PolymorphismOptions?.TypeDiscriminatorPropertyName);
            json.Skip();
        }

        return hasOthers;
    }

    private static JsonTypeInfo Close(JsonTypeInfo type)
    {
        HashSet<Type> nested = [.. JsonShape.Of(type).All.SelectMany(static shape => shape.Parts)
            .Where(static shape => shape.MayComeOutEmpty).Select(static shape => shape.Type)];
        if (nested.Count == 0)
        {
            return type;
        }

        var copy = new JsonSerializerOptions(type.Options)
        {
            TypeInfoResolver = type.Options.TypeInfoResolver?.WithAddedModifier(part =>
            {
                if (part.Kind == JsonTypeInfoKind.Object && nested.Contains(part.Type))
                {
                    part.UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow;
                }
            }),
        };
        copy.MakeReadOnly();
        return copy.GetTypeInfo(type.Type);
    }

    private static int CopyName(Utf8JsonReader json, scoped Span<char> buffer) =>
        json.ValueSpan.Length <= buffer.Length ? json.CopyString(buffer) : 0;

    /// <summary>Empty for a type that takes any name.</summary>
    private static HashSet<string> NamesOf(JsonTypeInfo type)
    {
        type = Nullable.GetUnderlyingType(type.Type) is { } inner ? JsonLossGuard.Find(type.Options, inner) ?? type : type;
        var derived = (type.PolymorphismOptions?.DerivedTypes ?? []).Select(known => type.Options.GetTypeInfo(known.DerivedType));
        JsonPropertyInfo[] properties = [.. derived.Append(type).SelectMany(static info => info.Properties)];
        StringComparer comparer = type.Options.PropertyNameCaseInsensitive ? StringComparer.OrdinalIgnoreCase : StringComparer.Ordinal;
        return properties.Any(static property => property.IsExtensionData)
            ? []
            : properties.Select(static property => property.Name).ToHashSet(comparer);
    }
}
