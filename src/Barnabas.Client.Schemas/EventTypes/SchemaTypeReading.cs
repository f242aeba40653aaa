using System.Collections.Concurrent;
using System.Text.Json;
using System.Text.Json.Nodes;
using Avro.Specific;
using Barnabas.Client.Records.Serialization;
using Barnabas.Client.Schemas.AvroRecords;
using Barnabas.Client.Schemas.ProtobufMessages;
using Barnabas.Client.Schemas.Registry;
using Barnabas.Schemas.Languages;
using Barnabas.Schemas.Languages.Avro;
using Barnabas.Schemas.Remote;
using Google.Protobuf;

namespace Barnabas.Client.Schemas.EventTypes;

/// <summary>Reads each record as the class that its schema names, in any schema language. Thread-safe.</summary>
internal sealed class SchemaTypeReading<T>(IReadOnlyList<Type> types, JsonSerializerOptions? json) : IReadingFormat<T>
    where T : class
{
    private readonly Dictionary<string, Type> _types = NamedTypes.Of<T>(types, NameOf);
    private readonly ConcurrentDictionary<Type, MessageParser> _parsers = [];

    public SchemaType? Type => null;

    public PayloadReader<T> ReaderOf(RemoteSchema writer, string topic) => writer.Source.Type switch
    {
        SchemaType.Avro => AvroReading<T>.ReaderOf(writer, PlanAvro),
        SchemaType.Protobuf => ProtobufReaderOf(writer),
        _ => JsonReaderOf(writer, topic),
    };

    private static string NameOf(Type type)
    {
        if (type.IsAssignableTo(typeof(IMessage)))
        {
            return Create<IMessage>(type).Descriptor.FullName;
        }

        return type.IsAssignableTo(typeof(ISpecificRecord)) ? Create<ISpecificRecord>(type).Schema.Fullname : type.Name;
    }

    private static TGenerated Create<TGenerated>(Type type) => type.IsAssignableTo(typeof(TGenerated))
        ? (TGenerated)Activator.CreateInstance(type)!
        : throw new InvalidDataException($"Its schema needs a generated class, but {type.Name} is no {typeof(TGenerated).Name}.");

    private Func<BoundedDecoder, object?> PlanAvro(AvroType writer)
    {
        if (!_types.TryGetValue(writer.FullName, out Type? type))
        {
            return _ => throw Unknown(writer.FullName);
        }

        var instance = Create<ISpecificRecord>(type);
        return AvroReading<T>.Resolve(writer, AvroSchemas.Parse(instance.Schema).Root, instance.Schema, new AvroValues(instance));
    }

    private PayloadReader<T> ProtobufReaderOf(RemoteSchema writer) => (headerRest, body) =>
    {
        ReadOnlySpan<byte> message = ProtobufFrame.Split(headerRest, body.Span, out ReadOnlySpan<byte> indexes);
        string name = writer.Parsed.MessageOf(indexes)!;
        Type type = _types.GetValueOrDefault(name) ?? throw Unknown(name);
        return (T)_parsers.GetOrAdd(type, static type => Create<IMessage>(type).Descriptor.Parser).ParseFrom(message);
    };

    private PayloadReader<T> JsonReaderOf(RemoteSchema writer, string topic)
    {
        string title = (JsonNode.Parse(writer.Source.Text) as JsonObject)?["title"]?.ToString()
            ?? throw new InvalidSchemaException("It has no title that names its type.");
        if (!_types.TryGetValue(title, out Type? type))
        {
            return (_, _) => throw Unknown(title);
        }

        var reader = new JsonValueDeserializer<T>(AnyCaseJson.Of(type, json));
        return (_, body) => reader.Deserialize(body.Span, isNull: false, topic, headers: null)!;
    }

    private InvalidDataException Unknown(string name) => UnknownType.Failure(name, _types.Keys);
}
