using System.Buffers;
using Barnabas.Client.Records;

namespace Barnabas.Client.Serialization;

/// <summary>What <c>key.serializer</c> and <c>value.serializer</c> accept: an <see cref="ISerializer{T}"/> or an <see cref="IAsyncSerializer{T}"/>.</summary>
public interface ISerializer;

/// <summary>Turns keys or values into bytes. Thread-safe.</summary>
public interface ISerializer<in T> : ISerializer
{
    /// <summary>Whether to send the value as null, which is not the same as empty. If so, it is not serialized.</summary>
    bool IsNull(T value);

    /// <summary>Writes the bytes of a value that is not null on the wire.</summary>
    /// <param name="value">The value to send.</param>
    /// <param name="target">Receives the bytes.</param>
    /// <param name="topic">The record's topic.</param>
    /// <param name="headers">The record's headers; null if it has none.</param>
    void Serialize(T value, IBufferWriter<byte> target, string topic, Headers? headers);

    /// <summary>
    /// Like the other overload, but also tells whether the value is a record's key or its value. The producer calls this overload, which by default calls the
    /// other.
    /// </summary>
    void Serialize(T value, IBufferWriter<byte> target, SerializationContext context) => Serialize(value, target, context.Topic, context.Headers);
}
