using Barnabas.Client.Configuration;
using Barnabas.Client.Errors;
using Barnabas.Client.Records;
using Barnabas.Client.Records.Serialization;
using Barnabas.Client.Serialization;

namespace Barnabas.Client.Consuming;

/// <summary>Deserializes records that were polled as bytes, with the deserializers of the consumer's options. Thread-safe.</summary>
internal sealed class RecordDeserializer<TKey, TValue>
{
    private readonly IDeserializer? _configuredKeys;
    private readonly IDeserializer? _configuredValues;
    private readonly IDeserializer<TKey> _keys;
    private readonly IDeserializer<TValue> _values;

    /// <exception cref="ClientConfigurationException">A deserializer is missing, or is for another type.</exception>
    public RecordDeserializer(IDeserializer? keys, IDeserializer? values, SchemaRegistryOptions registry, ClientOptions client)
    {
        _configuredKeys = SchemaRegistryBindings.Connect(IWarningDeserializer.Bind(keys, client.Logging, client.Time), registry, client);
        _configuredValues = SchemaRegistryBindings.Connect(IWarningDeserializer.Bind(values, client.Logging, client.Time), registry, client);
        _keys = BuiltInSerialization.Resolve<TKey>("key.deserializer", _configuredKeys);
        _values = BuiltInSerialization.Resolve<TValue>("value.deserializer", _configuredValues);
    }

    /// <summary>For a caller that cannot await.</summary>
    public (IDeserializer<TKey> Keys, IDeserializer<TValue> Values) Blocking => (_keys, _values);

    /// <exception cref="SchemaRegistryUnavailableException">The record may be readable later.</exception>
    /// <exception cref="RecordDeserializationException">A deserializer has thrown.</exception>
    public async ValueTask<ConsumerRecord<TKey, TValue>> DeserializeAsync(ConsumerRecord<byte[]?, byte[]?> record)
    {
        // A deserializer may change the headers, but the next attempt and the dead letter need them as they were.
        Headers? headers = RecordCopies.CopyOf(record.Headers);
        RecordPart part = RecordPart.Key;
        try
        {
            TKey key = await ReadAsync(_configuredKeys, _keys, record.Key, new(record.Topic, part, headers)).ConfigureAwait(false);
            part = RecordPart.Value;
            TValue value = await ReadAsync(_configuredValues, _values, record.Value, new(record.Topic, part, headers)).ConfigureAwait(false);
            return record.With(key, value, headers ?? record.Headers);
        }
        catch (Exception failure) when (failure is not SchemaRegistryUnavailableException)
        {
            throw RecordDeserializationException.Of(record.TopicPartition, record.Offset, part == RecordPart.Key ? "key" : "value", failure);
        }
    }

    /// <summary>Awaits an asynchronous deserializer, for which the resolved one would block.</summary>
    private static ValueTask<T> ReadAsync<T>(IDeserializer? configured, IDeserializer<T> resolved, byte[]? bytes, SerializationContext context) =>
        configured is IAsyncDeserializer<T> waiting and not IDeserializer<T>
            ? waiting.DeserializeAsync(bytes, bytes is null, context)
            : new(resolved.Deserialize(bytes, bytes is null, context));
}
