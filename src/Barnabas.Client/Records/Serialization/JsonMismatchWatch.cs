using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Barnabas.Protocol.Diagnostics;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Records.Serialization;

/// <summary>
/// Refuses a JSON object of which no property matches the type, and warns of a property that matches only in another naming
/// style. System.Text.Json would drop both in silence. Reading all names would parse the value a second time, so that is done
/// only for a sample. A value that begins like the last sample needs no reading, and any other is read up to its first matching
/// name. Thread-safe.
/// </summary>
internal sealed partial class JsonMismatchWatch(JsonTypeInfo type, ILogger logger, TimeProvider time)
{
    private const int MaxNameLength = 256;
    private const int MaxOpeningBytes = 256;

    /// <summary>This many values are read in full at the start, and then one in this many. A prime, so that it does not follow a cycle of writers.</summary>
    internal const int SampleInterval = 101;

    private readonly OnceAMinute _warnings = new(time);
    private readonly HashSet<string> _names = NamesOf(type);
    private readonly HashSet<string> _bareNames =
        NamesOf(type).Select(static name => WithoutSeparators(name.ToCharArray()).ToString()).ToHashSet(StringComparer.OrdinalIgnoreCase);

    /// <summary>Not synchronized, because a lost count only shifts the sample.</summary>
    private long _values;

    /// <summary>The bytes of the last sample up to and including its first matching name.</summary>
    private byte[]? _opening;

    /// <summary>Returns a reader for whatever JSON the type's own options may accept.</summary>
    public static Utf8JsonReader Open(ReadOnlySpan<byte> bytes, JsonTypeInfo type) => new(
        bytes,
        new JsonReaderOptions { AllowTrailingCommas = true, CommentHandling = JsonCommentHandling.Skip, MaxDepth = type.Options.MaxDepth });

    /// <param name="bytes">Valid JSON.</param>
    /// <param name="topic">The record's topic.</param>
    /// <param name="actual">The type of the value that was read, if a discriminator may have chosen it.</param>
    /// <exception cref="JsonException">The object would be read as empty.</exception>
    public void Check(ReadOnlySpan<byte> bytes, string topic, Type? actual)
    {
        long count = _values++;
        bool isSample = count < SampleInterval || count % SampleInterval == 0;
        bool beginsLikeSample = _opening is { } opening && bytes.StartsWith(opening);
        if (_names.Count > 0 && (isSample || !beginsLikeSample))
        {
            ReadNames(bytes, topic, actual, isSample);
        }
    }

    private void ReadNames(ReadOnlySpan<byte> bytes, string topic, Type? actual, bool isSample)
    {
        Utf8JsonReader json = Open(bytes, type);
        if (!json.Read() || json.TokenType != JsonTokenType.StartObject)
        {
            return;
        }

        bool hasMatch = false;
        bool hasOthers = false;
        Span<char> buffer = stackalloc char[MaxNameLength];
        while (json.Read() && json.TokenType == JsonTokenType.PropertyName)
        {
            Span<char> name = buffer[..CopyName(json, buffer)];
            if (_names.GetAlternateLookup<ReadOnlySpan<char>>().Contains(name))
            {
                if (!isSample)
                {
                    return;
                }

                if (!hasMatch && json.BytesConsumed <= MaxOpeningBytes)
                {
                    _opening = bytes[..(int)json.BytesConsumed].ToArray();
                }

                hasMatch = true;
            }
            else if (!name.StartsWith('$') && !name.SequenceEqual(type.PolymorphismOptions?.TypeDiscriminatorPropertyName))
            {
                hasOthers = true;
                if (_bareNames.GetAlternateLookup<ReadOnlySpan<char>>().Contains(WithoutSeparators(name)) && _warnings.TryPass())
                {
                    OtherStyle(logger, json.GetString()!, topic, type.Type.Name);
                }
            }

            json.Skip();
        }

        if (hasOthers && !hasMatch && !IsMarker(actual))
        {
            throw new JsonException($"The JSON object has none of the properties of {type.Type.Name}: {string.Join(", ", _names)}. "
                + "Check the type, or give the deserializer options with the writer's PropertyNamingPolicy.");
        }
    }

    /// <summary>A derived type without properties is whole once its discriminator is read.</summary>
    private bool IsMarker(Type? actual) => actual is not null && actual != type.Type && type.Options.GetTypeInfo(actual).Properties.Count == 0;

    /// <summary>Overwrites the name.</summary>
    private static ReadOnlySpan<char> WithoutSeparators(Span<char> name)
    {
        int length = 0;
        foreach (char letter in name)
        {
            if (letter is not ('_' or '-'))
            {
                name[length++] = letter;
            }
        }

        return name[..length];
    }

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

    [LoggerMessage(Level = LogLevel.Warning, Message = "The JSON property {Name} in {Topic} was ignored, because {Type} spells it in "
        + "another naming style. Give the deserializer options with the writer's PropertyNamingPolicy.")]
    private static partial void OtherStyle(ILogger logger, string name, string topic, string type);
}
