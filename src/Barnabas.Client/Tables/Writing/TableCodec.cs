using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Client.Producing;
using Barnabas.Client.Producing.Accumulating;
using Barnabas.Client.Records;
using Barnabas.Client.Records.Serialization;
using Barnabas.Client.Serialization;
using Barnabas.Client.Tables.Content;
using Barnabas.Client.Tables.Reading;

namespace Barnabas.Client.Tables.Writing;

/// <summary>
/// Serializes the records that a handler writes to a table, and deserializes them again. So the handler sees what the topic's
/// readers will see, and may reuse its own objects. Thread-safe.
/// </summary>
internal sealed class TableCodec<TKey, TValue> : IDisposable
    where TKey : notnull
{
    /// <summary>What a write takes beside its key and its value.</summary>
    private const int WriteBytes = 200;

    private readonly string _topic;
    private readonly GuardedDeserializer<TKey> _keys;
    private readonly GuardedDeserializer<TValue> _values;
    private readonly Lazy<RecordSerializer<TKey, TValue>> _records;
    private readonly Lazy<RecordSerializer<TKey, byte[]?>> _tombstones;

    public TableCodec(string topic, ConsumerOptions consumer, KafkaTableOptions options, (IDeserializer<TKey> Keys, IDeserializer<TValue> Values) readers)
    {
        _topic = topic;
        _keys = new(readers.Keys, RecordPart.Key);
        _values = new(readers.Values, RecordPart.Value);
        _tombstones = new(() => new(ForKeys()));
        _records = new(() => new(ForKeys() with
        {
            ValueSerializer = Require(options.ValueSerializer, readers.Values, nameof(options.ValueSerializer)),
        }));

        ProducerOptions ForKeys() => consumer.Connect(new ProducerOptions()) with
        {
            SchemaRegistry = consumer.SchemaRegistry,
            KeySerializer = Require(options.KeySerializer, readers.Keys, nameof(options.KeySerializer)),
        };
    }

    /// <summary>The caller returns the buffer by clearing <see cref="RecordScratch.IsInUse"/>.</summary>
    /// <exception cref="ClientConfigurationException">A serializer is missing, or is for another type.</exception>
    public RecordScratch Serialize(TKey key, TValue value) => _records.Value.SerializeNow(new(_topic, key, value), CancellationToken.None);

    /// <inheritdoc cref="Serialize"/>
    public RecordScratch SerializeTombstone(TKey key) => _tombstones.Value.SerializeNow(new(_topic, key, null), CancellationToken.None);

    /// <summary>Returns null for a record that the table leaves out, because its key is missing or cannot be read.</summary>
    public Row<TKey, TValue>? Deserialize(RecordScratch record)
    {
        Headers? headers = record.ReadHeaders();
        if (record.KeySize < 0 || _keys.Deserialize(record.Key, isNull: false, _topic, headers) is not { Failure: null } key)
        {
            return null;
        }

        Deserialized<TValue> value = _values.Deserialize(record.Value, record.ValueSize < 0, _topic, headers);
        return new()
        {
            Key = key.Value,
            Value = value.Value,
            Partition = RecordMetadata.UnknownPartition,
            Offset = RecordMetadata.UnknownOffset,
            Timestamp = record.Timestamp,
            Size = WriteBytes + record.Key.Length + record.Value.Length,
            IsTombstone = record.ValueSize < 0,
            Failure = value.Failure is { Cause: var cause }
                ? new(new TopicPartition(_topic, RecordMetadata.UnknownPartition), RecordMetadata.UnknownOffset, "value", cause)
                : null,
        };
    }

    /// <summary>Deserializes a record of the table's own serializers.</summary>
    /// <exception cref="ArgumentException">The table would not find the record under this key, or could not read its value.</exception>
    public Row<TKey, TValue> ReadBack(RecordScratch record, TKey key) => Deserialize(record) switch
    {
        { Failure.InnerException: { } cause } => throw new ArgumentException(
            $"The table of {_topic} could not read the value of the key '{KeyText.Of(key)}' back: {cause.Message.TrimEnd('.')}. "
                + "Give the table a ValueSerializer that matches its deserializer.",
            cause),
        { } row when KeyComparer.Of<TKey>().Equals(row.Key, key) => row,
        _ => throw new ArgumentException(
            $"The table of {_topic} would not read the key '{KeyText.Of(key)}' back as an equal one. "
                + "Give the table a KeySerializer that matches its deserializer, and keys that compare by value."),
    };

    public void Dispose()
    {
        (_records.IsValueCreated ? _records.Value : null)?.Dispose();
        (_tombstones.IsValueCreated ? _tombstones.Value : null)?.Dispose();
    }

    /// <summary>A type's built-in serializer matches only its built-in deserializer.</summary>
    private ISerializer? Require<T>(ISerializer? configured, IDeserializer<T> deserializer, string option) =>
        configured is not null || BuiltInSerialization.IsDefault(deserializer)
            ? configured
            : throw new ClientConfigurationException(
                $"The table of {_topic} has no {option}, which writing needs. Set {nameof(KafkaTableOptions)}.{option} to the "
                    + $"counterpart of the table's deserializer, for example Serializers.Json<{typeof(T).Name}>().");
}
