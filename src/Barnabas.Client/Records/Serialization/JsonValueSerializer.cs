using System.Buffers;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Barnabas.Client.Serialization;
using Microsoft.Extensions.Logging;

namespace Barnabas.Client.Records.Serialization;

/// <summary>Serializes values as JSON. Reuses one writer per thread instead of allocating one per value. Thread-safe.</summary>
internal sealed class JsonValueSerializer<T>(JsonTypeInfo<T> type, DerivedValueWatch? watch = null) : ISerializer<T?>, IWarningSerializer
{
    private readonly JsonTypeInfo<T> _type = watch is null ? OwnTypeJson.Of(type) : OwnTypeJson.Of(type, watch);
    private readonly ThreadLocal<Utf8JsonWriter> _writers = new(() => new Utf8JsonWriter(Stream.Null, new JsonWriterOptions { SkipValidation = true, Encoder = type.Options.Encoder, Indented = type.Options.WriteIndented }));

    public bool IsNull(T? value) => value is null;

    public ISerializer WarningTo(ILoggerFactory logging) =>
        new JsonValueSerializer<T>(type, new DerivedValueWatch(type, logging.CreateLogger("Barnabas.Client.Serialization")));

    public void Serialize(T? value, IBufferWriter<byte> target, string topic, Headers? headers)
    {
        watch?.Check(value, topic);
        Utf8JsonWriter writer = _writers.Value!;
        writer.Reset(target);
        try
        {
            JsonSerializer.Serialize(writer, value!, _type);
        }
        finally
        {
            // Releases the target, and clears what a failed call left in the writer.
            writer.Reset(Stream.Null);
        }
    }
}
