using Barnabas.Client.Consuming;
using Barnabas.Client.Consuming.Fetching;
using Barnabas.Client.Errors;
using Barnabas.Client.Records;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.Records.Legacy;

namespace Barnabas.Client.Sharing.Sessions;

/// <summary>
/// What one partition of a ShareFetch response has acquired. Whole batches travel, so the records outside the acquired ranges are skipped: they belong to other
/// members. Every acquired offset ends up in either <see cref="Records"/> or <see cref="Others"/>. Nothing refers to the response's buffer.
/// </summary>
internal sealed class AcquiredRecords
{
    private readonly TopicPartition _partition;
    private readonly ShareConsumerOptions _options;
    private readonly ShareFetchResponse.AcquiredRecords[] _ranges;
    private int _range;

    /// <summary>All acquired offsets below this one are accounted for.</summary>
    private long _next;

    public AcquiredRecords(TopicPartition partition, ShareFetchResponse.PartitionData data, ShareConsumerOptions options)
    {
        (_partition, _options) = (partition, options);
        _ranges = [.. data.AcquiredRecords.Where(static range => range.FirstOffset <= range.LastOffset).OrderBy(static range => range.FirstOffset)];
        ReadAll(data.Records.IsNull ? default : data.Records.Memory);
        // Offsets after the last readable batch may well have records, which a gap would discard.
        Skip(long.MaxValue, AcknowledgeType.Release);
    }

    public List<ConsumerRecord<byte[]?, byte[]?>> Records { get; } = [];

    /// <summary>The acquired offsets without a record for the application, which the consumer acknowledges by itself.</summary>
    public List<AcknowledgedRange> Others { get; } = [];

    /// <summary>Describes the first corrupt batch, if there is one.</summary>
    public RecordDeserializationException? Failure { get; private set; }

    private static int MaxBatchBytes => FetchedRecords.MaxBatchBytes;

    private void ReadAll(ReadOnlyMemory<byte> bytes)
    {
        try
        {
            var batches = new RecordBatchEnumerator((bytes = LegacyConverter.IsLegacy(bytes.Span) ? LegacyRecords.Convert(bytes, MaxBatchBytes) : bytes).Span);
            while (batches.MoveNext())
            {
                ReadOnlyMemory<byte> batch = bytes.Slice(batches.Position, batches.CurrentBytes.Length);
                var following = batches;
                Read(batch, following.MoveNext() ? following.Current.BaseOffset : null);
            }

            if (batches.Fault is not (RecordBatchFault.None or RecordBatchFault.Incomplete))
            {
                throw new InvalidRecordsException($"The data is not a record batch: {batches.Fault}.");
            }
        }
        catch (InvalidRecordsException e)
        {
            long offset = Math.Max(_next, _ranges.FirstOrDefault()?.FirstOffset ?? 0);
            Failure ??= Damaged(offset, e, "The records from there on were released for another attempt.");
        }
    }

    /// <param name="bytes">One batch.</param>
    /// <param name="following">The base offset of the next batch, if any. It says where a corrupt batch ends, whose own header cannot be trusted.</param>
    private void Read(ReadOnlyMemory<byte> bytes, long? following)
    {
        var header = new RecordBatchHeader(bytes.Span);
        try
        {
            if (_options.CheckCrcs && RecordBatchValidator.Check(bytes.Span, out _) is var fault and not RecordBatchFault.None)
            {
                throw new InvalidRecordsException($"The batch is damaged: {fault}.");
            }

            if (!header.Attributes.IsControl && NextAcquired() < header.NextOffset)
            {
                ReadRecords(bytes, FetchedBatch.Of(header));
            }

            Skip(header.NextOffset, AcknowledgeType.Gap);
        }
        catch (InvalidRecordsException e)
        {
            Skip(header.BaseOffset, AcknowledgeType.Release);
            long end = following ?? header.NextOffset;
            // A batch that was rejected earlier still travels between its neighbours.
            if (NextAcquired() < end)
            {
                Skip(end, AcknowledgeType.Reject);
                Failure ??= Damaged(header.BaseOffset, e, "The records of the batch were rejected.");
            }
        }
    }

    private void ReadRecords(ReadOnlyMemory<byte> bytes, FetchedBatch batch)
    {
        using BatchRecords records = BatchRecords.Open(bytes, MaxBatchBytes);
        foreach (Record record in records)
        {
            Skip(record.Offset, AcknowledgeType.Gap);
            long wanted = NextAcquired();
            if (wanted == long.MaxValue)
            {
                return;
            }

            if (wanted == record.Offset)
            {
                Records.Add(Copy(record, batch, _ranges[_range].DeliveryCount));
                _next = record.Offset + 1;
            }
        }
    }

    /// <summary>The first acquired offset that is not accounted for; <see cref="long.MaxValue"/> if there is none.</summary>
    private long NextAcquired()
    {
        while (_range < _ranges.Length && _ranges[_range].LastOffset < _next)
        {
            _range++;
        }

        return _range < _ranges.Length ? Math.Max(_next, _ranges[_range].FirstOffset) : long.MaxValue;
    }

    /// <summary>Accounts for the acquired offsets below <paramref name="end"/>.</summary>
    private void Skip(long end, AcknowledgeType type)
    {
        for (long first = NextAcquired(); first < end; first = NextAcquired())
        {
            long last = Math.Min(_ranges[_range].LastOffset, end - 1);
            Others.Add(new(first, last, type));
            _next = last + 1;
        }
    }

    private ConsumerRecord<byte[]?, byte[]?> Copy(in Record record, FetchedBatch batch, int deliveryCount) => new()
    {
        TopicPartition = _partition,
        Offset = record.Offset,
        Timestamp = record.Timestamp,
        TimestampType = record.Timestamp < 0 ? TimestampType.NoTimestampType : batch.TimestampType,
        LeaderEpoch = batch.LeaderEpoch,
        Codec = batch.Codec,
        SerializedKeySize = record.HasKey ? record.KeySpan.Length : -1,
        SerializedValueSize = record.HasValue ? record.ValueSpan.Length : -1,
        Key = record.HasKey ? record.KeySpan.ToArray() : null,
        Value = record.HasValue ? record.ValueSpan.ToArray() : null,
        Headers = (IReadOnlyList<Header>?)RecordCopies.HeadersOf(record) ?? [],
        DeliveryCount = deliveryCount,
    };

    private RecordDeserializationException Damaged(long offset, InvalidRecordsException reason, string remedy) =>
        new RecordDeserializationException(_partition, offset, "record batch", reason).WithRemedy(remedy);
}
