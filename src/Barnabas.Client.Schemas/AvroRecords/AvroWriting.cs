using System.Buffers;
using System.Runtime.CompilerServices;
using Avro;
using Avro.Generic;
using Avro.IO;
using Avro.Specific;
using Barnabas.Client.Errors;
using Barnabas.Client.Schemas.Registry;
using Barnabas.Protocol.Errors;
using Barnabas.Schemas.Languages;
using Barnabas.Schemas.Languages.Avro;
using Barnabas.Schemas.Remote;

namespace Barnabas.Client.Schemas.AvroRecords;

/// <summary>Writes Avro. Each record brings its own schema, so one serializer can write several types. Thread-safe.</summary>
internal sealed class AvroWriting<T> : IWritingFormat<T>
{
    private readonly Local? _primitive;
    private readonly ConditionalWeakTable<Schema, Local> _byInstance = [];

    // An application that parses its schema again for each record must not cause a request for each.
    private readonly BoundedCache<(string Text, bool IsSpecific), Local> _byText = new(1000);

    public AvroWriting()
    {
        _primitive = AvroSchemas.OfPrimitive(typeof(T)) is { } schema ? new(schema, isSpecific: false) : null;
        if (_primitive is null && typeof(T) != typeof(GenericRecord) && !typeof(T).IsAssignableTo(typeof(ISpecificRecord)))
        {
            throw AvroSchemas.Unsupported(typeof(T));
        }
    }

    public SchemaType Type => SchemaType.Avro;

    public LocalSchema<T> SchemaOf(T value)
    {
        if (_primitive is not null)
        {
            return _primitive;
        }

        bool isSpecific = value is ISpecificRecord;
        Schema schema = isSpecific ? ((ISpecificRecord)value!).Schema : ((GenericRecord)(object)value!).Schema;
        if (!_byInstance.TryGetValue(schema, out Local? local))
        {
            var key = (schema.ToString(), isSpecific);
            local = _byText.TryGet(key, out Local? same) ? same : _byText.Add(key, new(schema, isSpecific));
            _byInstance.TryAdd(schema, local);
        }

        return local;
    }

    public LocalSchema<T> Restore(string[] saved) => new Local(Schema.Parse(saved[0]), isSpecific: false);

    private sealed class Local(Schema schema, bool isSpecific) : LocalSchema<T>
    {
        private readonly DatumWriter<object> _writer = isSpecific ? new ClassWriter(schema) : new GenericDatumWriter<object>(schema);

        public override string? RecordName => (schema as NamedSchema)?.Fullname;

        public override bool HasOtherTexts => schema is RecordSchema;

        public override string[] Saved => [schema.ToString()];

        public override void Write(T value, IBufferWriter<byte> target)
        {
            try
            {
                Write(schema, _writer, value!, target);
            }
            catch (Exception e) when (e is AvroException or InvalidCastException or NullReferenceException)
            {
                // Apache.Avro reports some nulls and wrong types only by failing on them.
                throw new KafkaException(ErrorCode.InvalidRecord, $"The record does not fit its Avro schema {schema.Fullname}: {e.Message}", e);
            }
        }

        public override Task<SchemaSource> DescribeAsync(RegistryConnection registry, CancellationToken cancellation) =>
            Task.FromResult(new SchemaSource(SchemaType.Avro, AvroSchemas.Print(schema)));

        /// <summary>Apache.Avro and avrogen lose the order of fields, and the extra attributes of arrays and maps.</summary>
        public override bool StandsFor(RemoteSchema registered) =>
            AvroHolders.TryParse(((AvroSchema)registered.Parsed).Root) is { } parsed
            && AvroSchemas.Parse(parsed).NormalizedText == AvroSchemas.Parse(schema).NormalizedText;

        /// <summary>An Avro payload is only readable with the exact schema of its id, so it is resolved to that schema and written again.</summary>
        public override (byte[] MessageIndexes, PayloadConversion? Convert) AdaptTo(RemoteSchema latest)
        {
            if (StandsFor(latest))
            {
                return ([], null);
            }

            AvroType own = AvroSchemas.Parse(schema).Root;
            AvroType registered = ((AvroSchema)latest.Parsed).Root;
            Schema wanted = AvroHolders.Of(registered);
            var read = AvroReading<object>.Resolve(own, registered, wanted, AvroValues.Generic);
            GenericDatumWriter<object> writer = new(wanted);
            return ([], Convert);

            void Convert(ReadOnlyMemory<byte> payload, IBufferWriter<byte> target)
            {
                try
                {
                    Write(wanted, writer, read(AvroReading<object>.Open(own, payload))!, target);
                }
                catch (Exception e) when (e is AvroException or InvalidDataException)
                {
                    throw new InvalidPayloadException(e.Message, e);
                }
            }
        }

        private static void Write(Schema schema, DatumWriter<object> writer, object value, IBufferWriter<byte> target)
        {
            if (AvroSchemas.IsRaw(schema))
            {
                target.Write((byte[])value);
            }
            else
            {
                writer.Write(value, new BinaryEncoder(new BufferWriterStream(target)));
            }
        }
    }

    /// <summary>Apache.Avro converts a decimal to a generic fixed, which its writer for classes then refuses.</summary>
    private sealed class ClassWriter(Schema schema) : SpecificDatumWriter<object>(schema)
    {
        protected override void WriteFixed(FixedSchema schema, object value, Encoder encoder) => encoder.WriteFixed(
            value is GenericFixed { Value: var bytes } && bytes.Length == schema.Size
                ? bytes
                : throw new AvroTypeException($"{schema.Fullname} needs a fixed of {schema.Size} bytes."));
    }
}
