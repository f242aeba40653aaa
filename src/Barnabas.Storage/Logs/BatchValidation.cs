using System.Buffers.Binary;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.Records.Walking;
using Barnabas.Storage.Records;

namespace Barnabas.Storage.Logs;

/// <summary>
/// Checks produced batches, except for what depends on the state of the log. Header and CRC are enough, unless the topic's configuration or a wrong header
/// requires a look at the records. Stateless and thread-safe.
/// </summary>
internal static class BatchValidation
{
    /// <summary>A small batch can have millions of records.</summary>
    public const int MaxReportedRecords = 10_000;

    private const long NoTimestamp = -1;

    /// <summary>Returns false if the batches are refused; <paramref name="refusal"/> then says why.</summary>
    /// <remarks><paramref name="isMisnumbered"/>: the records were decoded, and their offset deltas do not count up from 0.</remarks>
    public static bool TryAccept(
        Memory<byte> batches, AppendOrigin origin, LogConfig config, BatchOpener opener, long now, out bool isMisnumbered, out AppendResult refusal)
    {
        isMisnumbered = false;
        ReadOnlySpan<byte> bytes = batches.Span;
        int position = 0;
        int count = 0;
        while (position < bytes.Length)
        {
            RecordBatchFault fault = origin == AppendOrigin.Client
                ? RecordBatchValidator.CheckProduced(bytes[position..], out int size)
                : RecordBatchValidator.Check(bytes[position..], out size);

            // As in Apache Kafka, the size is reported before any other fault except a wrong base offset.
            if (size > config.MaxMessageBytes && origin != AppendOrigin.RaftLeader && fault != RecordBatchFault.NonZeroBaseOffset)
            {
                refusal = AppendResult.Failed(
                    ErrorCode.MessageTooLarge, $"The record batch size is {size} bytes, which exceeds the maximum configured value of {config.MaxMessageBytes}.");
                return false;
            }

            if (fault != RecordBatchFault.None)
            {
                refusal = AppendResult.Failed(fault.ToErrorCode(), $"The record batch is not valid: {fault}.");
                return false;
            }

            if (origin == AppendOrigin.Client && !TryAcceptRecords(batches.Slice(position, size), config, opener, now, ref isMisnumbered, out refusal))
            {
                return false;
            }

            position += size;
            count++;
        }

        if (count == 0 || (count > 1 && origin == AppendOrigin.Client))
        {
            refusal = AppendResult.Failed(ErrorCode.InvalidRecord, $"Exactly one record batch is expected for a partition; there are {count}.");
            return false;
        }

        refusal = default;
        return true;
    }

    /// <summary>Whether the records of a produced batch must be checked, because its header is not enough.</summary>
    public static bool ChecksRecords(in RecordBatchHeader header, LogConfig config, long now) =>
        config.IsCompacted
        || LimitsRecordSize(header, config)
        || (config.MessageTimestampType == TimestampType.CreateTime
            && (IsMaxTimestampWrong(header) || IsOutOfRange(header.MaxTimestamp, config, now) || config.MessageTimestampBeforeMaxMs != long.MaxValue));

    private static bool LimitsRecordSize(in RecordBatchHeader header, LogConfig config) =>
        config.MaxDecompressedMessageBytes <= BatchOpener.MaxBytes && header.Attributes.Codec != CompressionCodec.None;

    /// <summary>
    /// Whether the largest timestamp in the header cannot be right. Go's client sarama sent -1 for years. If a producer claims LogAppendTime, which only a broker
    /// can know, the header does not have a record's timestamp.
    /// </summary>
    private static bool IsMaxTimestampWrong(in RecordBatchHeader header) => header.Attributes.IsLogAppendTime || header.MaxTimestamp < header.BaseTimestamp;

    private static bool TryAcceptRecords(Memory<byte> batch, LogConfig config, BatchOpener opener, long now, ref bool isMisnumbered, out AppendResult refusal)
    {
        refusal = default;
        if (DeclaredSize.RefusalOf(batch.Span) is { } tooLarge)
        {
            refusal = tooLarge;
            return false;
        }

        var header = new RecordBatchHeader(batch.Span);
        bool checksRecords = ChecksRecords(header, config, now);
        if (header.Attributes.IsLogAppendTime && config.MessageTimestampType == TimestampType.CreateTime)
        {
            RecordBatchStamp.SetCreateTime(batch.Span);
        }
        else if (header.Attributes.IsLogAppendTime)
        {
            refusal = AppendResult.Failed(
                ErrorCode.InvalidTimestamp, "Invalid timestamp type in message. Producer should not set timestamp type to LogAppendTime.");
            return false;
        }

        if (!checksRecords)
        {
            return true;
        }

        try
        {
            bool accepted = TryAcceptEachRecord(batch, config, opener, now, ref isMisnumbered, out long maxTimestamp, out refusal);
            if (accepted && config.MessageTimestampType == TimestampType.CreateTime && maxTimestamp != header.MaxTimestamp)
            {
                BinaryPrimitives.WriteInt64BigEndian(batch.Span[RecordBatchHeader.MaxTimestampOffset..], maxTimestamp);
                RecordBatchStamp.RenewCrc(batch.Span);
            }

            return accepted;
        }
        catch (DecompressionLimitException limit) when (limit.MaxBytes < BatchOpener.MaxBytes)
        {
            refusal = AppendResult.Failed(limit.ErrorCode, DecompressionMemory.TooLargeToRewrite(limit.MaxBytes).Message);
            return false;
        }
        catch (InvalidRecordsException exception)
        {
            refusal = AppendResult.Failed(exception.ErrorCode, exception.Message);
            return false;
        }
    }

    private static bool TryAcceptEachRecord(
        ReadOnlyMemory<byte> batch, LogConfig config, BatchOpener opener, long now, ref bool isMisnumbered, out long maxTimestamp, out AppendResult refusal)
    {
        List<RecordError>? errors = null;
        bool checksTime = config.MessageTimestampType == TimestampType.CreateTime;
        bool timestampAtFault = false;
        int index = 0;
        int maxSize = LimitsRecordSize(new(batch.Span), config) ? config.MaxDecompressedMessageBytes : int.MaxValue;
        maxTimestamp = NoTimestamp;

        // Compaction will hold the whole batch.
        int maxBytes = config.IsCompacted ? opener.MaxRewrittenBytes : BatchOpener.MaxBytes;
        foreach (Record record in new RecordWalk(batch, opener.ForProduced with { MaxBytes = maxBytes, MaxRecordBytes = maxSize }))
        {
            if (errors?.Count == MaxReportedRecords)
            {
                break;
            }

            // The base offset of a produced batch is 0.
            isMisnumbered |= record.Offset != index;
            if (config.IsCompacted && !record.HasKey)
            {
                (errors ??= []).Add(new RecordError(index, "Compacted topic cannot accept message without key."));
            }
            else if (checksTime && IsOutOfRange(record.Timestamp, config, now))
            {
                timestampAtFault = true;
                (errors ??= []).Add(new RecordError(
                    index,
                    $"Timestamp {record.Timestamp} of message is out of range: [{now - config.MessageTimestampBeforeMaxMs}, {now + config.MessageTimestampAfterMaxMs}]."));
            }

            maxTimestamp = Math.Max(maxTimestamp, record.Timestamp);
            index++;
        }

        refusal = errors is null ? default
            : timestampAtFault ? AppendResult.Failed(ErrorCode.InvalidTimestamp, "One or more records have been rejected due to invalid timestamp.", errors)
            : AppendResult.Failed(ErrorCode.InvalidRecord, $"One or more records have been rejected due to {errors.Count} record errors in total.", errors);
        return errors is null;
    }

    private static bool IsOutOfRange(long timestamp, LogConfig config, long now) =>
        timestamp != NoTimestamp
        && ((now > timestamp && now - timestamp > config.MessageTimestampBeforeMaxMs)
            || (timestamp > now && timestamp - now > config.MessageTimestampAfterMaxMs));
}
