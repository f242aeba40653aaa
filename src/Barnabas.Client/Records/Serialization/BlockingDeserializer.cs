using System.Buffers;
using Barnabas.Client.Serialization;

namespace Barnabas.Client.Records.Serialization;

/// <summary>
/// Adapts an asynchronous deserializer to the synchronous interface. It blocks the polling thread until the value is there, but rarely, because a schema is
/// fetched once and then cached. Thread-safe.
/// </summary>
internal sealed class BlockingDeserializer<T>(IAsyncDeserializer<T> inner, RecordPart part) : IDeserializer<T>
{
    public T Deserialize(ReadOnlySpan<byte> bytes, bool isNull, string topic, Headers? headers) => Deserialize(bytes, isNull, new SerializationContext(topic, part, headers));

    public T Deserialize(ReadOnlySpan<byte> bytes, bool isNull, SerializationContext context)
    {
        byte[] copy = ArrayPool<byte>.Shared.Rent(bytes.Length);
        bytes.CopyTo(copy);
        ValueTask<T> reading = inner.DeserializeAsync(copy.AsMemory(0, bytes.Length), isNull, context);
        // Block on a task, so that the thread pool notices the blocked thread and adds another.
        T value = reading.IsCompletedSuccessfully ? reading.Result : reading.AsTask().GetAwaiter().GetResult();
        ArrayPool<byte>.Shared.Return(copy);
        return value;
    }
}
