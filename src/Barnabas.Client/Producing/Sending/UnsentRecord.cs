using Barnabas.Client.Errors;
using Barnabas.Client.Records;
using Barnabas.Protocol.Errors;

namespace Barnabas.Client.Producing.Sending;

/// <summary>The metadata and the error that callbacks and interceptors get for a record that never reached the buffer. Immutable.</summary>
internal sealed record UnsentRecord(object? Receiver, RecordMetadata Metadata, KafkaException Error)
{
    public static RecordMetadata MetadataOf<TKey, TValue>(ProducerRecord<TKey, TValue> record) =>
        new(new(record.Topic, record.Partition ?? RecordMetadata.UnknownPartition), RecordMetadata.UnknownOffset, record.Timestamp ?? -1, -1, -1);

    public static KafkaException ErrorOf(Exception failure) => failure as KafkaException ?? new(ErrorCode.UnknownServerError, failure.Message, failure);
}
