using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Barnabas.Client.Records.Serialization;

/// <summary>
/// Refuses a JSON object of which no property matches the type, because System.Text.Json would read it as empty. A value
/// that begins like the first matching one needs no reading, and any other is read up to its first matching name. Thread-safe.
/// </summary>
internal sealed class JsonMismatchWatch(JsonTypeInfo type)
{
    private const int MaxOpeningBytes = 256;

    private readonly HashSet<string> _names = NamesOf(type);

    /// <summary>The bytes of an earlier value up to and including its first matching name.</summary>
    private byte[]? _opening;

    /// <summary>Returns a reader for whatever JSON the type's own options may accept.</summary>
    public static Utf8JsonReader Open(ReadOnlySpan<byte> bytes, JsonTypeInfo type) => new(
        bytes,
        new JsonReaderOptions { AllowTrailingCommas = true, CommentHandling = JsonCommentHandling.Skip, MaxDepth = type.Options.MaxDepth });

    /// <param name="bytes">Valid JSON.</param>
    /// <param name="actual">The type of the value that was read, if a discriminator may have chosen it.</param>
    /// <exception cref="JsonException">The object would be read as empty.</exception>
    public void Check(ReadOnlySpan<byte> bytes, Type? actual)
    {
        if (_names.Count > 0 && !(_opening is { } opening && bytes.StartsWith(opening)))
        {
            ReadNames(bytes, actual);
        }
    }

    private void ReadNames(ReadOnlySpan<byte> bytes, Type? actual)
    {
        Utf8JsonReader json = Open(bytes, type);
        if (!json.Read() || json.TokenType != JsonTokenType.StartObject)
        {
            return;
        }

        bool hasOthers = false;
        Span<char> buffer = stackalloc char[JsonShape.MaxNameLength];
        while (json.Read() && json.TokenType == JsonTokenType.PropertyName)
        {
            Span<char> name = buffer[..CopyName(json, buffer)];
            if (_names.GetAlternateLookup<ReadOnlySpan<char>>().Contains(name))
            {
                _opening ??= json.BytesConsumed <= MaxOpeningBytes ? bytes[..(int)json.BytesConsumed].ToArray() : null;
                return;
            }

            hasOthers |= !name.StartsWith('$') && !name.SequenceEqual(type.PolymorphismOptions?.TypeDiscriminatorPropertyName);
            json.Skip();
        }

        if (hasOthers && !IsMarker(actual))
        {
            throw new JsonException($"The JSON object has none of the properties of {type.Type.Name}: {string.Join(", ", _names)}. "
                + "Check the type, or give its properties the writer's names with [JsonPropertyName].");
        }
    }

    /// <summary>A derived type without properties is whole once its discriminator is read.</summary>
    private bool IsMarker(Type? actual) => actual is not null && actual != type.Type && type.Options.GetTypeInfo(actual).Properties.Count == 0;

    private static int CopyName(Utf8JsonReader json, scoped Span<char> buffer) =>
        json.ValueSpan.Length <= buffer.Length ? json.CopyString(buffer) : 0;

    /// <summary>Empty for a type that takes any name.</summary>
    public static HashSet<string> NamesOf(JsonTypeInfo type)
    {
        var derived = (type.PolymorphismOptions?.DerivedTypes ?? []).Select(known => type.Options.GetTypeInfo(known.DerivedType));
        JsonPropertyInfo[] properties = [.. derived.Append(type).SelectMany(static info => info.Properties)];
        StringComparer comparer = type.Options.PropertyNameCaseInsensitive ? StringComparer.OrdinalIgnoreCase : StringComparer.Ordinal;
        return properties.Any(static property => property.IsExtensionData)
            ? []
            : properties.Select(static property => property.Name).ToHashSet(comparer);
    }
}
