using Barnabas.Client.Records;
using Barnabas.Protocol.Records;

namespace Barnabas.Client.Consuming;

internal static class RecordCopies
{
    /// <summary>The same record with a key and a value of other types.</summary>
    public static ConsumerRecord<TKey, TValue> With<TOldKey, TOldValue, TKey, TValue>(
        this ConsumerRecord<TOldKey, TOldValue> record, TKey key, TValue value, IReadOnlyList<Header> headers)
    {
        return new()
        {
            TopicPartition = record.TopicPartition,
            Offset = record.Offset,
            Timestamp = record.Timestamp,
            TimestampType = record.TimestampType,
            LeaderEpoch = record.LeaderEpoch,
            SerializedKeySize = record.SerializedKeySize,
            SerializedValueSize = record.SerializedValueSize,
            Key = key,
            Value = value,
            Headers = headers,
            DeliveryCount = record.DeliveryCount,
            Codec = record.Codec,
            TopicIdHash = record.TopicIdHash,
        };
    }

    /// <summary>The same record with copies of the key, the value and the headers that it has in its fetched batch.</summary>
    public static ConsumerRecord<byte[]?, byte[]?> WithBytesOf<TKey, TValue>(this ConsumerRecord<TKey, TValue> record, in Record fetched)
    {
        byte[]? key = fetched.HasKey ? fetched.KeySpan.ToArray() : null;
        byte[]? value = fetched.HasValue ? fetched.ValueSpan.ToArray() : null;
        return record.With(key, value, (IReadOnlyList<Header>?)HeadersOf(fetched) ?? []);
    }

    /// <summary>Copies the headers out of a fetched batch; null if the record has none.</summary>
    public static Headers? HeadersOf(in Record record)
    {
        if (record.Headers.Count == 0)
        {
            return null;
        }

        var headers = new Headers();
        foreach (RecordHeader header in record.Headers)
        {
            headers.Add(header.Key, header.Value?.ToArray());
        }

        return headers;
    }

    /// <summary>Copies headers together with the bytes of their values; null if there are none.</summary>
    public static Headers? CopyOf(IReadOnlyList<Header> headers)
    {
        if (headers.Count == 0)
        {
            return null;
        }

        var copy = new Headers();
        for (int i = 0; i < headers.Count; i++)
        {
            copy.Add(headers[i].Key, headers[i].Value?.ToArray());
        }

        return copy;
    }
}
