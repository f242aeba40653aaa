using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Barnabas.Client.Serialization;
using Barnabas.Protocol.Configuration;

namespace Barnabas.Client.Records.Serialization;

/// <summary>Reads JSON as <paramref name="type"/>, which is <typeparamref name="T"/> or derives from it. Thread-safe.</summary>
internal sealed class JsonValueDeserializer<T>(JsonTypeInfo type) : IDeserializer<T?>
{
    private readonly JsonTwins? _twins = AnyCaseJson.ExactOf(type) is { } exact ? new JsonTwins(exact) : null;

    /// <summary>Made at first use, when metadata that was built by hand is complete.</summary>
    private JsonMismatchWatch Watch => field ??= new JsonMismatchWatch(type);

    /// <inheritdoc cref="Watch"/>
    private JsonRespelling Respelling => field ??= new JsonRespelling(type);

    public T? Deserialize(ReadOnlySpan<byte> bytes, bool isNull, string topic, Headers? headers)
    {
        if (isNull)
        {
            return default;
        }

        bytes = Respelling.Apply(TextFile.WithoutMark(bytes));
        try
        {
            T? value = type is JsonTypeInfo<T> same ? JsonSerializer.Deserialize(bytes, same) : (T?)JsonSerializer.Deserialize(bytes, type);
            Watch.Check(bytes, type.PolymorphismOptions is null ? null : value?.GetType());
            return value;
        }
        catch (JsonException failure) when (UnknownDiscriminatorOf(bytes) is { } name)
        {
            UnknownType.Mark(failure, name);
            throw;
        }
        catch (Exception failure) when (failure is JsonException or InvalidOperationException && _twins?.AreIn(Open(bytes)) == true)
        {
            // An InvalidOperationException comes from a converter that reads a type with such names.
            return (T?)JsonSerializer.Deserialize(bytes, _twins.Exact);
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
