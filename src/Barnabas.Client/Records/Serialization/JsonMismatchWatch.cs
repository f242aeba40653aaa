using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Barnabas.Protocol.Diagnostics;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Records.Serialization;

/// <summary>Warns of JSON objects of which no property matches the type, because they are read as empty. Thread-safe.</summary>
internal sealed partial class JsonMismatchWatch(JsonTypeInfo type, ILogger logger, TimeProvider time)
{
    private const int MaxNameLength = 256;

    private readonly OnceAMinute _warnings = new(time);
    private readonly HashSet<string> _names = NamesOf(type);

    /// <summary>Usually ends at the first property.</summary>
    /// <param name="json">At the start of valid JSON.</param>
    /// <param name="topic">The record's topic.</param>
    public void Check(Utf8JsonReader json, string topic)
    {
        if (_names.Count == 0 || !json.Read() || json.TokenType != JsonTokenType.StartObject)
        {
            return;
        }

        bool hasOthers = false;
        Span<char> buffer = stackalloc char[MaxNameLength];
        while (json.Read() && json.TokenType == JsonTokenType.PropertyName)
        {
            ReadOnlySpan<char> name = buffer[..CopyName(json, buffer)];
            if (_names.GetAlternateLookup<ReadOnlySpan<char>>().Contains(name))
            {
                return;
            }

            hasOthers |= !name.StartsWith('$') && !name.SequenceEqual(type.PolymorphismOptions?.TypeDiscriminatorPropertyName);
            json.Skip();
        }

        if (hasOthers && _warnings.TryPass())
        {
            NothingMatches(logger, topic, type.Type.Name, string.Join(", ", _names));
        }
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

    [LoggerMessage(Level = LogLevel.Warning, Message = "A JSON object in {Topic} was read as an empty {Type}, because it has none of "
        + "the properties {Names}. Check the type, or give the deserializer options with the writer's PropertyNamingPolicy.")]
    private static partial void NothingMatches(ILogger logger, string topic, string type, string names);
}
