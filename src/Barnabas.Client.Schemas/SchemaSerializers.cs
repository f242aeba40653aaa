using System.Text.Json;
using Barnabas.Client.Schemas.AvroRecords;
using Barnabas.Client.Schemas.JsonValues;
using Barnabas.Client.Schemas.ProtobufMessages;
using Barnabas.Client.Schemas.Registry;
using Google.Protobuf;

namespace Barnabas.Client.Serialization;

/// <summary>
/// Adds the serializers that use a schema registry to <see cref="Serializers"/>. Null is null on the wire. Each takes the registry from the producer's
/// <c>SchemaRegistry</c>, unless it is given options of its own, which then replace all of the producer's. Thread-safe.
/// </summary>
/// <remarks>They execute no rules of data contracts. If a rule demands encryption, a send fails with a <c>KafkaException</c> that names it.</remarks>
public static class SchemaSerializers
{
    extension(Serializers)
    {
        /// <summary>Avro, for a class that <c>avrogen</c> has generated, a <c>GenericRecord</c>, or a primitive such as <c>string</c> or <c>long</c>.</summary>
        public static IAsyncSerializer<T?> Avro<T>(SchemaRegistryOptions? registry = null) => new RegistrySerializer<T>(new AvroWriting<T>(), registry);

        /// <summary>Protobuf, for a class that <c>protoc</c> has generated. The files that it imports are registered under their names.</summary>
        /// <remarks>
        /// Declare nested messages before any <c>map</c> field. Serializers number a nested message differently if a
        /// <c>map</c> comes before it, and Confluent's deserializer for JavaScript then cannot read these records.
        /// </remarks>
        public static IAsyncSerializer<T?> Protobuf<T>(SchemaRegistryOptions? registry = null)
            where T : class, IMessage => new RegistrySerializer<T>(new ProtobufWriting<T>(), registry);

        /// <summary>JSON by System.Text.Json, with a JSON Schema that is derived from the type, or for <c>object</c> from each value's type.</summary>
        /// <remarks>
        /// <para>
        /// A derived schema is closed, so under <c>BACKWARD</c> a class can gain optional properties but lose none.
        /// Constructor parameters without a default are required, unless the options or an attribute may leave them
        /// out. Items may be null unless they are declared not to be. With <c>ReferenceHandler.Preserve</c>, the schema
        /// allows anything. Such a schema is never registered for <c>object</c>, or after a version that checks records.
        /// </para>
        /// <para>
        /// An enum is written as its number, and a value's schema lists the members. Barnabas' registry then refuses a class in
        /// which a member is gone or has another number.
        /// </para>
        /// <para>
        /// Values are not validated, so a null in a property that is not nullable breaks the schema;
        /// <c>RespectNullableAnnotations</c> refuses it. In an enum that is written by name, so does an unnamed value
        /// other than 0; <c>allowIntegerValues: false</c> refuses it.
        /// </para>
        /// </remarks>
        public static IAsyncSerializer<T?> JsonSchema<T>(JsonSerializerOptions? json = null, SchemaRegistryOptions? registry = null) =>
            new RegistrySerializer<T>(new JsonWriting<T>(json), registry);
    }
}
