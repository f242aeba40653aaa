using Barnabas.Client.Consuming;
using Barnabas.Client.Errors;
using Barnabas.Client.Tables.Content;
using Barnabas.Protocol.Errors;

namespace Barnabas.Client.Tables.Reading;

/// <summary>
/// One reading of a topic from its start, which goes on with the new records for as long as the log continues what it has read.
/// Guarded by the lock of the <see cref="TableState{TKey, TValue}"/>.
/// </summary>
internal sealed class TableLoad<TKey, TValue>(string topic, TopicSurvey first, long maxBytes, TableWarnings warnings)
    where TKey : notnull
{
    /// <summary>What a row and its slot take beside the key and the value.</summary>
    private const int RowBytes = 100;

    /// <summary>What an exception takes, with its stack trace.</summary>
    private const int FailureBytes = 2048;

    /// <summary>The default of <c>delivery.timeout.ms</c>: for so long, an older record may still be on its way to its partition.</summary>
    private const long TombstoneGraceMs = 120_000;

    /// <summary>The growth after which the table looks at the process's memory again.</summary>
    private const int MemoryCheckBytes = 1 << 20;

    private long _checkedBytes;

    public TableContent<TKey, TValue> Content { get; } = new();

    public ReadProgress Progress { get; } = new(first);

    public RecentRecords Recent { get; } = new();

    /// <inheritdoc cref="TopicSurvey.IsCompacted"/>
    public bool? IsCompacted { get; private set; } = first.IsCompacted;

    /// <summary>Returns the table's failure if it has become too large.</summary>
    public KafkaException? Apply(ConsumerRecords<Deserialized<TKey>, Deserialized<TValue>> records, long nowMs, ITableFollower? follower = null)
    {
        int splitKeys = Content.SplitKeys;
        foreach (var record in records)
        {
            Recent.Add(record.Partition, record.Offset, record.Timestamp);
            if (record.SerializedKeySize < 0)
            {
                warnings.OnRecordWithoutKey(record.TopicPartition, record.Offset);
            }
            else if (record.Key.Failure is { } unreadable)
            {
                Content.ApplyUnreadableKey(unreadable.Bytes, RowOf(record));
            }
            else
            {
                Row<TKey, TValue> row = RowOf(record);
                row.Owner = follower?.OwnerIn(record.Headers) ?? 0;
                Content.Apply(row, nowMs);
            }
        }

        if (Content.SplitKeys > splitKeys)
        {
            warnings.OnSplitKeys();
        }

        CheckMemory();
        return EnforceLimit();
    }

    /// <summary>Drops what is no longer needed now that all partitions have been read to the ends of a survey.</summary>
    public void OnReached(TopicSurvey survey, long nowMs)
    {
        IsCompacted = survey.IsCompacted ?? IsCompacted;
        Content.Trim(survey.Starts, nowMs);
        Content.ForgetTombstones(survey.Began.MonotonicMs - TombstoneGraceMs);
        if (!survey.KeepsTombstones)
        {
            Content.ConfirmHiddenValues();
        }
    }

    private Row<TKey, TValue> RowOf(ConsumerRecord<Deserialized<TKey>, Deserialized<TValue>> record)
    {
        bool isTombstone = record.SerializedValueSize < 0;
        RecordDeserializationException? failure = null;
        if (!isTombstone && (record.Key.Failure?.Cause ?? record.Value.Failure?.Cause) is { } cause)
        {
            failure = new(record.TopicPartition, record.Offset, record.Key.Failure is null ? "value" : "key", cause);
            warnings.OnUnreadable(failure);
        }

        return new()
        {
            Key = record.Key.Value,
            Value = record.Value.Value,
            Partition = record.Partition,
            Offset = record.Offset,
            Timestamp = record.Timestamp,
            Size = RowBytes + record.SerializedKeySize + (failure is null ? Math.Max(0, record.SerializedValueSize) : FailureBytes),
            IsTombstone = isTombstone,
            Failure = failure,
        };
    }

    private void CheckMemory()
    {
        _checkedBytes = Math.Min(_checkedBytes, Content.Bytes);
        if (Content.Bytes - _checkedBytes >= MemoryCheckBytes)
        {
            _checkedBytes = Content.Bytes;
            GCMemoryInfo memory = GC.GetGCMemoryInfo();
            warnings.OnGrown(Content.Bytes, memory.HeapSizeBytes - memory.FragmentedBytes, memory.TotalAvailableMemoryBytes);
        }
    }

    private KafkaException? EnforceLimit()
    {
        if (Content.Bytes > maxBytes)
        {
            return new KafkaException(
                ErrorCode.PolicyViolation,
                $"With {Content.Count} keys and {Content.Unreadable} unreadable records, {topic} takes more than the table's limit of "
                    + $"{maxBytes} bytes. Raise {nameof(KafkaTableOptions)}.{nameof(KafkaTableOptions.MaxBytes)} if the process has "
                    + "the memory, or keep the data in a database. A table loads the topic's history, so deleting keys helps only "
                    + "once compaction has removed their values.");
        }

        // Deleted keys must not keep a table from starting.
        if (Content.Bytes + Content.TombstoneBytes > maxBytes)
        {
            Content.ForgetTombstones(long.MaxValue);
            warnings.OnTombstonesForgotten();
        }

        return null;
    }
}
