using Barnabas.Client.Records;
using Barnabas.Client.Schemas.Registry;
using Barnabas.Client.Serialization;

namespace Barnabas.Client.Schemas.JsonValues;

/// <summary>Reads the JSON after a schema id. JSON names its own fields, so the schema is not needed. Thread-safe.</summary>
internal sealed class FramedJsonDeserializer<T>(IDeserializer<T?> json) : IDeserializer<T?>
{
    public T? Deserialize(ReadOnlySpan<byte> bytes, bool isNull, string topic, Headers? headers) =>
        Deserialize(bytes, isNull, new SerializationContext(topic, RecordPart.Value, headers));

    public T? Deserialize(ReadOnlySpan<byte> bytes, bool isNull, SerializationContext context) =>
        isNull ? Framing.Null<T>() : json.Deserialize(Framing.Read(bytes, context).Body, isNull: false, context);
}
