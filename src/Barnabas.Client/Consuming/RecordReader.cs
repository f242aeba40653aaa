using Barnabas.Client.Consuming.Fetching;
using Barnabas.Client.Consuming.Positions;
using Barnabas.Client.Errors;
using Barnabas.Client.Records;
using Barnabas.Client.Serialization;
using Barnabas.Protocol.Records;

namespace Barnabas.Client.Consuming;

/// <summary>
/// Turns fetched data into records for the application, many at once or one by one, and moves the positions past them. Calls <paramref name="onRoom"/> when
/// there is room to fetch more. For the thread that polls.
/// </summary>
internal sealed class RecordReader<TKey, TValue>(
    Assignment assignment, FetchMachine fetches, ConsumerOptions options, IDeserializer<TKey> keys, IDeserializer<TValue> values, Action onRoom)
{
    private int _lastCount = 16;

    /// <summary><c>max.poll.records</c>, unless a hosted service has raised it.</summary>
    public int Limit { get; set; } = options.MaxPollRecords;

    // The source of the last record that Next returned. The partition's position is updated lazily, by Settle.
    private FetchedRecords? _open;
    private PartitionState? _openState;
    private Position _beforeLast;

    /// <summary>Returns one record, or null if none is available. The application has finished with the previous one.</summary>
    /// <exception cref="RecordDeserializationException">The record cannot be read.</exception>
    public ConsumerRecord<TKey, TValue>? Next()
    {
        while (_open is not null || Open())
        {
            if (_openState!.Version != _open!.Asked.Version || _openState.IsSuspended)
            {
                // Since the last record, the application has called Seek or paused the partition, or the group has revoked it.
                Settle(isDone: true);
                continue;
            }

            _beforeLast = _open.Position;
            try
            {
                if (_open.MoveNext())
                {
                    ConsumerRecord<TKey, TValue> record = Deserialize(_open);
                    if (!options.EnableAutoOffsetStore)
                    {
                        // Any thread may store the record's offset, which is checked against the position.
                        Settle();
                    }

                    return record;
                }
            }
            catch
            {
                Rewind(_open, _beforeLast);
                _open = null;
                throw;
            }

            Consume(_open, _open.Position, isUsedUp: true);
            _open = null;
        }

        return null;
    }

    /// <summary>Moves the position past the records that <see cref="Next"/> returned.</summary>
    /// <param name="isDone">Whether the application has finished with the last of them. Until then, an automatic commit must not cover it.</param>
    public void Settle(bool isDone = false)
    {
        if (_open is null)
        {
            return;
        }

        lock (assignment.Gate)
        {
            if (_openState!.Version == _open.Asked.Version)
            {
                _openState.Consume(_open.Position, isDone ? null : _beforeLast);
            }
        }

        if (isDone)
        {
            _open = null;
        }
    }

    /// <summary>Returns the available records, at most <see cref="Limit"/>; null if there are none.</summary>
    /// <exception cref="RecordDeserializationException">The next record cannot be read. The previous call returned the records that precede it.</exception>
    public ConsumerRecords<TKey, TValue>? Read()
    {
        List<ConsumerRecord<TKey, TValue>>? read = null;
        List<(TopicPartition Partition, Guid TopicId, Position Position)>? positions = null;
        while (read is null || read.Count < Limit)
        {
            FetchedRecords? records;
            lock (assignment.Gate)
            {
                records = fetches.Next(onRoom);
            }

            if (records is null)
            {
                break;
            }

            Position before = records.Position;
            try
            {
                bool isUsedUp = Read(records, ref read, ref before);
                Consume(records, records.Position, isUsedUp);
                (positions ??= []).Add((records.Asked.Partition, records.Asked.TopicId, records.Position));
            }
            catch
            {
                // Whatever went wrong, the position stays at the record, so it is fetched again unless the application seeks past it. The records that were
                // read so far count as consumed and must be returned; a persistent failure is thrown by a later call.
                Rewind(records, before);
                if (read is null)
                {
                    throw;
                }

                (positions ??= []).Add((records.Asked.Partition, records.Asked.TopicId, before));
                break;
            }
        }

        _lastCount = Math.Max(1, read?.Count ?? _lastCount);
        return read is null ? null : new(read, positions!);
    }

    /// <summary>Deserializes a record from the bytes that <see cref="ConsumerOptions.OnRead"/> received.</summary>
    public ConsumerRecord<TKey, TValue> ReadAgain(ConsumerRecord<byte[]?, byte[]?> bytes)
    {
        // A deserializer may change the headers, but a later call needs them as they were.
        Headers? headers = RecordCopies.CopyOf(bytes.Headers);
        TopicPartition partition = bytes.TopicPartition;
        TKey key = Deserialize(keys, bytes.Key, bytes.Key is null, RecordPart.Key, partition, bytes.Offset, headers);
        TValue value = Deserialize(values, bytes.Value, bytes.Value is null, RecordPart.Value, partition, bytes.Offset, headers);
        return bytes.With(key, value, headers ?? bytes.Headers);
    }

    private bool Open()
    {
        lock (assignment.Gate)
        {
            _open = fetches.Next(onRoom);
            _openState = _open is null ? null : assignment.Get(_open.Asked.Partition);
        }

        return _open is not null;
    }

    /// <summary>True if all fetched records have been read.</summary>
    private bool Read(FetchedRecords records, ref List<ConsumerRecord<TKey, TValue>>? read, ref Position before)
    {
        while (read is null || read.Count < Limit)
        {
            if (!records.MoveNext())
            {
                return true;
            }

            ConsumerRecord<TKey, TValue> record = Deserialize(records);
            options.OnRead?.Invoke(record.WithBytesOf(records.Current));
            // Start with the size of the last result, so that the list need not grow.
            (read ??= new(_lastCount)).Add(record);
            before = records.Position;
        }

        return false;
    }

    private void Consume(FetchedRecords records, Position to, bool isUsedUp)
    {
        lock (assignment.Gate)
        {
            if (assignment.Find(records.Asked.Partition) is { } state && state.Version == records.Asked.Version)
            {
                state.Consume(to);
            }

            if (isUsedUp)
            {
                fetches.Drop(records);
                onRoom();
            }
        }
    }

    private void Rewind(FetchedRecords records, Position to)
    {
        lock (assignment.Gate)
        {
            fetches.Drop(records);
            if (assignment.Find(records.Asked.Partition) is { } state && state.Version == records.Asked.Version)
            {
                state.Seek(to);
            }

            onRoom();
        }
    }

    private ConsumerRecord<TKey, TValue> Deserialize(FetchedRecords fetched)
    {
        ref readonly Record record = ref fetched.Current;
        TopicPartition partition = fetched.Asked.Partition;
        Headers? headers = RecordCopies.HeadersOf(record);
        return new()
        {
            TopicPartition = partition,
            Offset = record.Offset,
            Timestamp = record.Timestamp,
            TimestampType = record.Timestamp < 0 ? TimestampType.NoTimestampType : fetched.Batch.TimestampType,
            LeaderEpoch = fetched.Batch.LeaderEpoch,
            Codec = fetched.Batch.Codec,
            TopicIdHash = fetched.Asked.TopicId.GetHashCode(),
            SerializedKeySize = record.HasKey ? record.KeySpan.Length : -1,
            SerializedValueSize = record.HasValue ? record.ValueSpan.Length : -1,
            Key = Deserialize(keys, record.KeySpan, !record.HasKey, RecordPart.Key, partition, record.Offset, headers),
            Value = Deserialize(values, record.ValueSpan, !record.HasValue, RecordPart.Value, partition, record.Offset, headers),
            Headers = (IReadOnlyList<Header>?)headers ?? [],
        };
    }

    private static T Deserialize<T>(IDeserializer<T> deserializer, ReadOnlySpan<byte> bytes, bool isNull, RecordPart part, TopicPartition partition, long offset, Headers? headers)
    {
        try
        {
            return deserializer.Deserialize(bytes, isNull, new SerializationContext(partition.Topic, part, headers));
        }
        catch (Exception e) when (e is not SchemaRegistryUnavailableException)
        {
            // The application's deserializer may throw anything, and the caller has to learn which record caused it.
            throw RecordDeserializationException.Of(partition, offset, part == RecordPart.Key ? "key" : "value", e);
        }
    }
}
