using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Barnabas.Client.Serialization;
using Barnabas.Protocol.Configuration;

namespace Barnabas.Client.Records.Serialization;

/// <summary>Reads JSON as <paramref name="type"/>, which is <typeparamref name="T"/> or derives from it. Thread-safe.</summary>
internal sealed class JsonValueDeserializer<T>(JsonTypeInfo type) : IDeserializer<T?>
{
    /// <summary>For JSON in which case matters; null if <c>type</c> is exact itself.</summary>
    private readonly JsonTypeInfo? _exact = AnyCaseJson.ExactOf(type);

    /// <summary>Made at first use, when metadata that was built by hand is complete.</summary>
    private JsonMismatchWatch Watch => field ??= new JsonMismatchWatch(type);

    /// <inheritdoc cref="Watch"/>
    private JsonNameMatcher Matcher => field ??= new JsonNameMatcher(type);

    private JsonNameMatcher ExactMatcher => field ??= new JsonNameMatcher(_exact!);

    public T? Deserialize(ReadOnlySpan<byte> bytes, bool isNull, string topic, Headers? headers)
    {
        if (isNull)
        {
            return default;
        }

        bytes = TextFile.WithoutMark(bytes);
        if (Watch.Closed is not { } closed || Matcher.IsNeededFor(bytes) || Watch.Suspects(bytes))
        {
            return Read(Matcher.Apply(bytes));
        }

        if (closed == type)
        {
            return Read(bytes);
        }

        try
        {
            return ReadAs(closed, bytes);
        }
        catch (Exception failure) when (failure is JsonException or InvalidOperationException)
        {
            // If only an unknown name was in the way, more values will have it, and matching costs less than an exception.
            T? value = Read(Matcher.Apply(bytes));
            Watch.Closed = null;
            return value;
        }
    }

    private static T? ReadAs(JsonTypeInfo contract, ReadOnlySpan<byte> bytes) =>
        contract is JsonTypeInfo<T> same ? JsonSerializer.Deserialize(bytes, same) : (T?)JsonSerializer.Deserialize(bytes, contract);

    /// <summary>Whether an object has names like <c>t</c> and <c>T</c>. Throws for malformed JSON.</summary>
    private static bool HasTwins(Utf8JsonReader json)
    {
        Stack<HashSet<string>> objects = [];
        while (json.Read())
        {
            switch (json.TokenType)
            {
                case JsonTokenType.StartObject:
                    objects.Push(new HashSet<string>(StringComparer.OrdinalIgnoreCase));
                    break;
                case JsonTokenType.EndObject:
                    objects.Pop();
                    break;
                case JsonTokenType.PropertyName when !objects.Peek().Add(json.GetString()!):
                    return true;
            }
        }

        return false;
    }

    private T? Read(ReadOnlySpan<byte> bytes)
    {
        try
        {
            return ReadAs(type, bytes);
        }
        catch (JsonException failure) when (UnknownDiscriminatorOf(bytes) is { } name)
        {
            UnknownType.Mark(failure, name);
            throw;
        }
        catch (Exception failure) when (failure is JsonException or InvalidOperationException && _exact is not null && HasTwins(Open(bytes)))
        {
            // An InvalidOperationException comes from a converter that reads a type with such names.
            return ReadAs(_exact, ExactMatcher.Apply(bytes));
        }
    }

    private Utf8JsonReader Open(ReadOnlySpan<byte> bytes) => JsonMismatchWatch.Open(bytes, type);

    /// <summary>Throws for malformed JSON, which an exception filter takes for no match.</summary>
    private string? UnknownDiscriminatorOf(ReadOnlySpan<byte> bytes)
    {
        Utf8JsonReader json = Open(bytes);
        if (type.PolymorphismOptions is not { } polymorphism || !json.Read())
        {
            return null;
        }

        while (json.Read() && json.TokenType == JsonTokenType.PropertyName)
        {
            if (json.ValueTextEquals(polymorphism.TypeDiscriminatorPropertyName) && json.Read())
            {
                string? name = json.TokenType == JsonTokenType.Number ? Encoding.UTF8.GetString(json.ValueSpan) : json.GetString();
                return polymorphism.DerivedTypes.Any(known => $"{known.TypeDiscriminator}" == name) ? null : name;
            }

            json.Skip();
        }

        return null;
    }
}
