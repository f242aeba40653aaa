using System.Text.Json;
using Barnabas.Client.Schemas.AvroRecords;
using Barnabas.Client.Schemas.EventTypes;
using Barnabas.Client.Schemas.JsonValues;
using Barnabas.Client.Schemas.ProtobufMessages;
using Barnabas.Client.Schemas.Registry;
using Google.Protobuf;

namespace Barnabas.Client.Serialization;

/// <summary>
/// Adds the deserializers for records with a schema id to <see cref="Deserializers"/>. The id may be a prefix or a header. Null on the wire is null. Each takes
/// the registry from the consumer's <c>SchemaRegistry</c>, unless it is given options of its own. Thread-safe.
/// </summary>
public static class SchemaDeserializers
{
    extension(Deserializers)
    {
        /// <summary>
        /// Avro. A generated class reads every version that its own schema can read. A <c>GenericRecord</c> has the writer's schema. <c>ISpecificRecord</c>
        /// gives the generated class that is named like the writer's record.
        /// </summary>
        /// <remarks>
        /// <para>
        /// A class reads every version that the registry calls compatible. It gets defaults for missing fields, finds
        /// renamed ones by their aliases, and skips unknown ones.
        /// </para>
        /// <para>
        /// In a <c>GenericRecord</c>, a name that Apache.Avro refuses is escaped: <c>order-id</c> becomes
        /// <c>order_x2Did</c>.
        /// </para>
        /// </remarks>
        public static IAsyncDeserializer<T?> Avro<T>(SchemaRegistryOptions? registry = null) => new RegistryDeserializer<T>(new AvroReading<T>(), registry);

        /// <summary>Protobuf. A record of a message with another name is unreadable.</summary>
        /// <remarks>
        /// <para>Other versions are read by field number. Use <c>BySchema</c> for a topic with several messages.</para>
        /// <para>
        /// Serializers number a nested message differently if a <c>map</c> comes before it. This deserializer reads
        /// both ways, so it can mistake the message declared before <typeparamref name="T"/> for a
        /// <typeparamref name="T"/>. Declare nested messages first.
        /// </para>
        /// <para>
        /// <c>@kafkajs/confluent-schema-registry</c> writes Protobuf without message indexes, so only that library can
        /// read its records.
        /// </para>
        /// </remarks>
        public static IAsyncDeserializer<T?> Protobuf<T>(SchemaRegistryOptions? registry = null)
            where T : class, IMessage, new() => new RegistryDeserializer<T>(new ProtobufReading<T>(), registry);

        /// <summary>JSON by System.Text.Json. It needs no registry, and does not validate.</summary>
        /// <remarks>
        /// Other versions are read by property name. Without the registry, it does not warn of the rules of data
        /// contracts.
        /// </remarks>
        public static IDeserializer<T?> JsonSchema<T>(JsonSerializerOptions? json = null) => new FramedJsonDeserializer<T>(Deserializers.Json<T>(json));

        /// <summary>
        /// For a topic with several types, each chosen by the record's schema: a generated Avro or Protobuf class by its full name, and any
        /// other class by the <c>title</c> of a JSON Schema.
        /// </summary>
        /// <typeparam name="T">What the types have in common, or <c>object</c>.</typeparam>
        /// <param name="types">Null in a hosted service for the types that it has handlers for.</param>
        /// <param name="json">For the records with a JSON Schema.</param>
        public static IAsyncDeserializer<T?> BySchema<T>(IEnumerable<Type>? types = null, JsonSerializerOptions? json = null)
            where T : class => new SchemaTypeChooser<T>([.. types ?? []], json);
    }

    /// <summary>
    /// Converts what a deserializer returns, such as an Avro record to a key that compares by value. The result takes the registry
    /// from the consumer as <paramref name="source"/> does.
    /// </summary>
    /// <param name="source">Reads the bytes.</param>
    /// <param name="map">Is not called for null, and must be thread-safe. If it throws, the record is unreadable.</param>
    public static IAsyncDeserializer<TResult?> Map<T, TResult>(this IAsyncDeserializer<T?> source, Func<T, TResult> map)
        where T : class
    {
        ArgumentNullException.ThrowIfNull(source);
        ArgumentNullException.ThrowIfNull(map);
        return new MappedDeserializer<T, TResult>(source, map);
    }
}
