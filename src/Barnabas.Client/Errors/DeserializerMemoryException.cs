using Barnabas.Protocol.Errors;

namespace Barnabas.Client.Errors;

/// <summary>Memory ran out in a deserializer. The record may be intact, so a consumer stays at it, and a hosted consumer retries without limit.</summary>
internal sealed class DeserializerMemoryException(TopicPartition partition, long offset, string what, Exception cause) : KafkaException(
    ErrorCode.UnknownServerError,
    $"Memory ran out while the {what} of {partition} at offset {offset} was deserialized. The record will be read again. "
        + "If this repeats, give the process more memory, or lower fetch.max.bytes.",
    cause)
{
    /// <summary>Whether a failure is a lack of memory, which a deserializer may have wrapped.</summary>
    public static bool IsIn(Exception? failure) => failure is not null && (failure is OutOfMemoryException || IsIn(failure.InnerException));
}
