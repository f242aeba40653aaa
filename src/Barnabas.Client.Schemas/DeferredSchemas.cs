using System.Buffers;
using Avro.Generic;
using Barnabas.Client.Configuration;
using Barnabas.Client.Errors;
using Barnabas.Client.Producing;
using Barnabas.Client.Records.Serialization;
using Barnabas.Client.Schemas.AvroRecords;
using Barnabas.Client.Schemas.JsonValues;
using Barnabas.Client.Schemas.ProtobufMessages;
using Barnabas.Client.Schemas.Registry;
using Barnabas.Client.Serialization;
using Barnabas.Schemas.Languages;
using Google.Protobuf;

namespace Barnabas.Client.Schemas;

/// <summary>Completes an outbox's records with the registry of its relay. The relay creates it by its name, and uses it from one loop.</summary>
internal sealed class DeferredSchemas(ProducerOptions relay) : IDeferredSchemas
{
    private readonly Dictionary<string, Completer> _byNote = [];

    private delegate ValueTask Completer(byte[] payload, IBufferWriter<byte> target, SerializationContext context, CancellationToken cancellation);

    public async Task<byte[]> CompleteAsync(string note, byte[] payload, SerializationContext context, CancellationToken cancellation)
    {
        if (!_byNote.TryGetValue(note, out Completer? complete))
        {
            var parsed = DeferredNote.Parse(note);
            complete = parsed.Type switch
            {
                SchemaType.Avro => CompleterOf(new AvroWriting<GenericRecord>(), parsed),
                SchemaType.Protobuf => CompleterOf(new ProtobufWriting<IMessage>(), parsed),
                _ => CompleterOf(new JsonWriting<string>(null), parsed),
            };
            _byNote[note] = complete;
        }

        ArrayBufferWriter<byte> bytes = new();
        await complete(payload, bytes, context, cancellation).ConfigureAwait(false);
        return bytes.WrittenSpan.ToArray();
    }

    private Completer CompleterOf<T>(IWritingFormat<T> format, DeferredNote note)
    {
        SchemaRegistryOptions registry = note.Registry is null
            ? SchemaRegistryBindings.Inherit(relay.SchemaRegistry, relay)
            : DeferredNote.OwnRegistries.GetValueOrDefault(note.Registry) ?? throw new ClientConfigurationException(
                $"A record needs the schema registry at {note.Registry}: create a KafkaOutbox with a serializer for it in the relay's process.");
        var serializer = new RegistrySerializer<T>(format, SchemaRegistryBindings.ReadWriting(registry, note.Settings), relay.Time);
        LocalSchema<T> schema = format.Restore(note.Schema);
        return (payload, target, context, cancellation) => serializer.CompleteAsync(schema, payload, target, context, cancellation);
    }
}
