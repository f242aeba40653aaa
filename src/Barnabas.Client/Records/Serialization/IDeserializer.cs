using Barnabas.Client.Records;

namespace Barnabas.Client.Serialization;

/// <summary>What <c>key.deserializer</c> and <c>value.deserializer</c> accept: an <see cref="IDeserializer{T}"/> or an <see cref="IAsyncDeserializer{T}"/>.</summary>
public interface IDeserializer;

/// <summary>Turns bytes into keys or values. Thread-safe.</summary>
public interface IDeserializer<out T> : IDeserializer
{
    /// <summary>
    /// Deserializes a value. An exception is reported with the record's topic, partition and offset, so that the caller can skip the record.
    /// </summary>
    /// <param name="bytes">Valid only during the call.</param>
    /// <param name="isNull">Whether the value is null on the wire; then there are no bytes.</param>
    /// <param name="topic">The record's topic.</param>
    /// <param name="headers">The record's headers; null if it has none.</param>
    T Deserialize(ReadOnlySpan<byte> bytes, bool isNull, string topic, Headers? headers);

    /// <summary>
    /// Like the other overload, but also tells whether the bytes are a key or a value. The consumer calls this overload, which by default calls the other.
    /// </summary>
    T Deserialize(ReadOnlySpan<byte> bytes, bool isNull, SerializationContext context) => Deserialize(bytes, isNull, context.Topic, context.Headers);
}
