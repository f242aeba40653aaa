using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Client.Records;
using Barnabas.Client.Serialization;
using Barnabas.Client.Tables.Content;

namespace Barnabas.Client.Tables.Reading;

/// <summary>
/// Returns the failures of a deserializer instead of throwing them, so that a table learns the key of an unreadable value, and
/// its consumer need not fetch again. Failures that are not the record's fault still stop the consumer. For the polling thread.
/// </summary>
internal sealed class GuardedDeserializer<T>(IDeserializer<T> inner, RecordPart part) : IDeserializer<Deserialized<T>>
{
    /// <summary>For keys, whether the same bytes give equal objects with equal hash codes; null before the first one.</summary>
    public bool? ComparesByValue { get; private set; }

    public Deserialized<T> Deserialize(ReadOnlySpan<byte> bytes, bool isNull, string topic, Headers? headers) =>
        Deserialize(bytes, isNull, new SerializationContext(topic, part, headers));

    public Deserialized<T> Deserialize(ReadOnlySpan<byte> bytes, bool isNull, SerializationContext context)
    {
        if (isNull)
        {
            return default;
        }

        try
        {
            return new(part == RecordPart.Key ? ReadKey(bytes, context) : inner.Deserialize(bytes, isNull: false, context), null);
        }
        catch (Exception failure) when (failure is not SchemaRegistryUnavailableException && !DeserializerMemoryException.IsIn(failure))
        {
            return new(default!, new Deserialized<T>.Unreadable(failure, part == RecordPart.Key ? bytes.ToArray() : []));
        }
    }

    private static bool AreSameKey(T first, T second)
    {
        IEqualityComparer<T> comparer = KeyComparer.Of<T>();
        return comparer.Equals(first, second) && comparer.GetHashCode(first!) == comparer.GetHashCode(second!);
    }

    private T ReadKey(ReadOnlySpan<byte> bytes, SerializationContext context)
    {
        // A deserializer may change the headers.
        Headers? headers = ComparesByValue is null && context.Headers is { } original ? RecordCopies.CopyOf(original) : null;
        T key = inner.Deserialize(bytes, isNull: false, context) ?? throw new InvalidDataException("The deserializer has returned null.");
        ComparesByValue ??= AreSameKey(key, inner.Deserialize(bytes, isNull: false, context with { Headers = headers }));
        return key;
    }
}
