using System.Buffers;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Barnabas.Client.Serialization;

namespace Barnabas.Client.Records.Serialization;

/// <summary>
/// Writes JSON as <paramref name="type"/>, which is <typeparamref name="T"/> or derives from it. Reuses one writer per thread
/// instead of allocating one per value. Thread-safe.
/// </summary>
internal sealed class JsonValueSerializer<T>(JsonTypeInfo type) : ISerializer<T?>
{
    private readonly ThreadLocal<Utf8JsonWriter> _writers = new(() => new Utf8JsonWriter(Stream.Null, new JsonWriterOptions { SkipValidation = true, Encoder = type.Options.Encoder, Indented = type.Options.WriteIndented }));

    public bool IsNull(T? value) => value is null;

    public void Serialize(T? value, IBufferWriter<byte> target, string topic, Headers? headers)
    {
        Utf8JsonWriter writer = _writers.Value!;
        writer.Reset(target);
        try
        {
            if (type is JsonTypeInfo<T> same)
            {
                JsonSerializer.Serialize(writer, value!, same);
            }
            else
            {
                JsonSerializer.Serialize(writer, value, type);
            }
        }
        finally
        {
            // Releases the target, and clears what a failed call left in the writer.
            writer.Reset(Stream.Null);
        }
    }
}
