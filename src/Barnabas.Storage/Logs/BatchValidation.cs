using System.Buffers.Binary;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.Records.Walking;
using Barnabas.Storage.Configuration;
using Barnabas.Storage.Records;

namespace Barnabas.Storage.Logs;

/// <summary>Checks the batches of one append, except for what depends on the state of the log. Immutable.</summary>
/// <param name="config">The log's settings.</param>
/// <param name="opener">Has the limits for decompressing.</param>
/// <param name="now">The time with which timestamps are compared.</param>
/// <param name="mayTakeLong">False on a thread that serves connections.</param>
internal readonly struct BatchValidation(LogConfig config, BatchOpener opener, long now, bool mayTakeLong)
{
    /// <summary>A small batch can have millions of records.</summary>
    public const int MaxReportedRecords = 10_000;

    /// <summary>A batch that expands by more than this takes longer to check than its size suggests.</summary>
    private const int MaxQuickRatio = 32;
    private const int MinQuickBytes = 128 * 1024;

    private const long NoTimestamp = -1;

    /// <summary>If the batches are refused, <paramref name="refusal"/> says why.</summary>
    public BatchVerdict Check(Memory<byte> batches, AppendOrigin origin, out AppendResult refusal)
    {
        refusal = RefusalOfFrames(batches.Span, origin);
        if (refusal.ErrorCode != ErrorCode.None)
        {
            return BatchVerdict.Refused;
        }

        return origin == AppendOrigin.Client ? CheckProduced(batches, out refusal) : BatchVerdict.Accepted;
    }

    /// <summary>Whether the records of a produced batch must be checked, because its header is not enough.</summary>
    public static bool ChecksRecords(in RecordBatchHeader header, LogConfig config, long now) =>
        config.ChecksEveryRecord
        || config.IsCompacted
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

    private AppendResult RefusalOfFrames(ReadOnlySpan<byte> rest, AppendOrigin origin)
    {
        int count = 0;
        for (; !rest.IsEmpty; count++)
        {
            RecordBatchFault fault = origin == AppendOrigin.Client
                ? RecordBatchValidator.CheckProduced(rest, out int size)
                : RecordBatchValidator.Check(rest, out size);

            // As in Apache Kafka, the size is reported before any other fault except a wrong base offset.
            if (size > config.MaxMessageBytes && origin != AppendOrigin.RaftLeader && fault != RecordBatchFault.NonZeroBaseOffset)
            {
                return AppendResult.Failed(
                    ErrorCode.MessageTooLarge,
                    $"The record batch size is {size} bytes, which exceeds the maximum configured value of {config.MaxMessageBytes}.");
            }

            if (fault != RecordBatchFault.None)
            {
                return AppendResult.Failed(fault.ToErrorCode(), $"The record batch is not valid: {fault}.");
            }

            rest = rest[size..];
        }

        return count == 0 || (count > 1 && origin == AppendOrigin.Client)
            ? AppendResult.Failed(ErrorCode.InvalidRecord, $"Exactly one record batch is expected for a partition; there are {count}.")
            : default;
    }

    private BatchVerdict CheckProduced(Memory<byte> batch, out AppendResult refusal)
    {
        refusal = DeclaredSize.RefusalOf(batch.Span) ?? default;
        if (refusal.ErrorCode != ErrorCode.None)
        {
            return BatchVerdict.Refused;
        }

        var header = new RecordBatchHeader(batch.Span);
        bool checksRecords = ChecksRecords(header, config, now);
        if (header.Attributes.IsLogAppendTime)
        {
            if (config.MessageTimestampType != TimestampType.CreateTime)
            {
                refusal = AppendResult.Failed(
                    ErrorCode.InvalidTimestamp,
                    "Invalid timestamp type in message. Producer should not set timestamp type to LogAppendTime.");
                return BatchVerdict.Refused;
            }

            // After the change, a second attempt could not tell that the header's timestamp is wrong.
            if (!mayTakeLong)
            {
                return BatchVerdict.TakesLong;
            }

            RecordBatchStamp.SetCreateTime(batch.Span);
        }

        try
        {
            return checksRecords ? CheckEachRecord(batch, out refusal) : BatchVerdict.Accepted;
        }
        catch (InvalidRecordsException e) when (!mayTakeLong && e is DecompressionLimitException or { ErrorCode: DecompressionMemory.Busy })
        {
            return BatchVerdict.TakesLong;
        }
        catch (DecompressionLimitException limit) when (limit.MaxBytes < BatchOpener.MaxBytes)
        {
            refusal = AppendResult.Failed(limit.ErrorCode, DecompressionMemory.TooLargeToRewrite(limit.MaxBytes).Message);
            return BatchVerdict.Refused;
        }
        catch (InvalidRecordsException exception)
        {
            refusal = AppendResult.Failed(exception.ErrorCode, exception.Message);
            return BatchVerdict.Refused;
        }
    }

    private WalkOptions LimitsOf(ReadOnlySpan<byte> batch)
    {
        // Compaction will hold the whole batch.
        int maxBytes = config.IsCompacted ? opener.MaxRewrittenBytes : BatchOpener.MaxBytes;
        long quickBytes = Math.Max(MinQuickBytes, (long)batch.Length * MaxQuickRatio);
        return opener.ForProduced with
        {
            IsStrict = config.ChecksEveryRecord,
            MaxBytes = mayTakeLong ? maxBytes : (int)Math.Min(maxBytes, quickBytes),
            MaxRecordBytes = LimitsRecordSize(new RecordBatchHeader(batch), config) ? config.MaxDecompressedMessageBytes : int.MaxValue,
        };
    }

    /// <summary>Also corrects the largest timestamp in the header.</summary>
    private BatchVerdict CheckEachRecord(Memory<byte> batch, out AppendResult refusal)
    {
        List<RecordError>? errors = null;
        bool checksTime = config.MessageTimestampType == TimestampType.CreateTime;
        bool timestampAtFault = false;
        int index = 0;
        bool isMisnumbered = false;
        long maxTimestamp = NoTimestamp;
        foreach (ref readonly Record record in new RecordWalk(batch, LimitsOf(batch.Span)))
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

        if (errors is not null)
        {
            const string Rejected = "One or more records have been rejected due to";
            refusal = timestampAtFault
                ? AppendResult.Failed(ErrorCode.InvalidTimestamp, $"{Rejected} invalid timestamp.", errors)
                : AppendResult.Failed(ErrorCode.InvalidRecord, $"{Rejected} {errors.Count} record errors in total.", errors);
            return BatchVerdict.Refused;
        }

        refusal = default;
        if (isMisnumbered && !mayTakeLong)
        {
            return BatchVerdict.TakesLong;
        }

        if (checksTime && maxTimestamp != new RecordBatchHeader(batch.Span).MaxTimestamp)
        {
            BinaryPrimitives.WriteInt64BigEndian(batch.Span[RecordBatchHeader.MaxTimestampOffset..], maxTimestamp);
            RecordBatchStamp.RenewCrc(batch.Span);
        }

        return isMisnumbered ? BatchVerdict.Misnumbered : BatchVerdict.Accepted;
    }

    private static bool IsOutOfRange(long timestamp, LogConfig config, long now) =>
        timestamp != NoTimestamp
        && ((now > timestamp && now - timestamp > config.MessageTimestampBeforeMaxMs)
            || (timestamp > now && timestamp - now > config.MessageTimestampAfterMaxMs));
}
