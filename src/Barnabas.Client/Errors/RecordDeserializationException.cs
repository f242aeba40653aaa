using Barnabas.Protocol.Errors;

namespace Barnabas.Client.Errors;

/// <summary>
/// A key or value cannot be deserialized, or the record's batch is corrupt. A consumer's position stays at the record: call
/// <c>Seek(TopicPartition, Offset + 1)</c> to skip it. A share consumer moves on by itself.
/// </summary>
public sealed class RecordDeserializationException : KafkaException
{
    private readonly string _what;

    public RecordDeserializationException(TopicPartition partition, long offset, string what, Exception? innerException)
        : this(partition, offset, what, innerException, $"Seek to {offset + 1} to skip it.")
    {
    }

    private RecordDeserializationException(TopicPartition partition, long offset, string what, Exception? cause, string remedy)
        : base(ErrorCode.CorruptMessage, $"The {what} of {partition} at offset {offset} cannot be read: {cause?.Message.TrimEnd('.')}. {remedy}", cause) =>
        (TopicPartition, Offset, _what) = (partition, offset, what);

    public TopicPartition TopicPartition { get; }

    public long Offset { get; }

    /// <summary>The failure of a deserializer. A lack of memory gets another type, because the application would skip a good record.</summary>
    internal static KafkaException Of(TopicPartition partition, long offset, string what, Exception cause) => DeserializerMemoryException.IsIn(cause)
        ? new DeserializerMemoryException(partition, offset, what, cause)
        : new RecordDeserializationException(partition, offset, what, cause);

    /// <summary>The same failure for a reader that cannot seek.</summary>
    internal RecordDeserializationException WithRemedy(string remedy) => new(TopicPartition, Offset, _what, InnerException, remedy);
}
