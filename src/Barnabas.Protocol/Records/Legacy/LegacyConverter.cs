using Barnabas.Protocol.Errors;

namespace Barnabas.Protocol.Records.Legacy;

/// <summary>
/// Converts between v2 batches and the message sets of formats 0 and 1 that clients before Kafka 0.11 use. Keeps timestamps and compression.
/// Stateless and thread-safe.
/// </summary>
internal static class LegacyConverter
{
    /// <summary>Whether records are in format 0 or 1. At least one message header must be present.</summary>
    public static bool IsLegacy(ReadOnlySpan<byte> records) =>
        records.Length > RecordBatchHeader.MagicOffset && records[RecordBatchHeader.MagicOffset] is 0 or 1;

    /// <summary>Converts a message set to one v2 batch; an empty set gives an empty result.</summary>
    /// <param name="messages">Complete messages of format 0 or 1, from a producer or from an old segment.</param>
    /// <param name="maxBytes">The size limit of the decompressed records.</param>
    /// <param name="firstOffset">
    /// Set if the messages come from a producer. The records are then numbered consecutively from this offset, all messages must have the same
    /// format, and a compressed message must be the only one. If null, the offsets are kept.
    /// </param>
    /// <exception cref="InvalidRecordsException">The bytes are not such messages.</exception>
    public static byte[] UpConvert(ReadOnlyMemory<byte> messages, int maxBytes, long? firstOffset = null)
    {
        if (messages.IsEmpty)
        {
            return [];
        }

        using var set = new LegacyMessageSet(messages, maxBytes);
        set.MoveNext();
        long baseOffset = firstOffset ?? set.Current.Offset;
        using var builder = new RecordBatchBuilder(Describe(messages, Math.Max(baseOffset, 0), isProduced: firstOffset is not null));
        do
        {
            if (firstOffset is not null && set.Current.Timestamp < LegacyMessage.NoTimestamp)
            {
                throw new InvalidRecordsException($"{set.Current.Timestamp} is not a valid timestamp.", ErrorCode.InvalidTimestamp);
            }

            long offset = firstOffset is null ? set.Current.Offset : builder.NextOffset;
            if (offset < builder.NextOffset || offset - baseOffset >= int.MaxValue || offset == long.MaxValue)
            {
                throw new InvalidRecordsException($"Offset {offset} of a message set does not follow {builder.NextOffset - 1}.");
            }

            builder.Append(set.Current, offset);
            if (builder.UncompressedSize - RecordBatchHeader.Size > maxBytes)
            {
                throw new DecompressionLimitException(maxBytes);
            }
        }
        while (set.MoveNext());
        return builder.ToArray();
    }

    /// <summary>
    /// Converts v2 batches to a message set for clients that do not support v2. Record headers and control batches are dropped, because the old
    /// formats have neither. Messages that already are in this format or an older one are kept. If the first batch fits into the size of <paramref
    /// name="records"/>, so does the whole result; its last message may be cut off, which such clients expect. The result ends before a batch that
    /// cannot be converted, unless it is the first.
    /// </summary>
    /// <param name="records">Complete v2 batches, or complete messages of an old segment. An incomplete one at the end is ignored.</param>
    /// <param name="magic">0 or 1.</param>
    /// <param name="fetchOffset">Records before this offset are left out of uncompressed batches.</param>
    /// <param name="maxBytes">The size limit of one batch's decompressed records.</param>
    /// <exception cref="InvalidRecordsException">
    /// The first batch is malformed, or it is compressed with zstd (<see cref="ErrorCode.UnsupportedCompressionType"/>), which these clients cannot
    /// read.
    /// </exception>
    public static byte[] DownConvert(ReadOnlyMemory<byte> records, sbyte magic, long fetchOffset, int maxBytes)
    {
        ArgumentOutOfRangeException.ThrowIfNotEqual(magic is 0 or 1, true);
        using var target = new PooledBuffer(records.Length);
        int limit = records.Length;
        int converted = 0;
        try
        {
            for (int size = RecordFrames.SizeOfFirst(records.Span); size > 0 && converted < limit; size = RecordFrames.SizeOfFirst(records.Span))
            {
                DownConvertFirst(records[..size], magic, fetchOffset, maxBytes, target);
                limit = converted == 0 ? Math.Max(limit, target.Length) : limit;
                converted = target.Length;
                records = records[size..];
            }
        }
        catch (InvalidRecordsException) when (converted > 0)
        {
            // The client reads what comes before, and gets the error when it fetches from here.
        }

        return target.WrittenMemory[..Math.Min(converted, limit)].ToArray();
    }

    private static void DownConvertFirst(ReadOnlyMemory<byte> batch, sbyte magic, long fetchOffset, int maxBytes, PooledBuffer target)
    {
        if (!IsLegacy(batch.Span))
        {
            RecordBatchFault fault = RecordBatchValidator.CheckFrame(batch.Span, out _);
            if (fault != RecordBatchFault.None)
            {
                throw new InvalidRecordsException($"There is no record batch: {fault}.", fault.ToErrorCode());
            }

            if (!new RecordBatchHeader(batch.Span).Attributes.IsControl)
            {
                DownConvertBatch(batch, magic, fetchOffset, maxBytes, target);
            }
        }
        else if (LegacyMessage.Read(batch).Magic <= magic)
        {
            target.Write(batch.Span);
        }
        else
        {
            DownConvertMessage(batch, magic, maxBytes, target);
        }
    }

    /// <summary>Converts a message of format 1, compressed or not, to format 0.</summary>
    private static void DownConvertMessage(ReadOnlyMemory<byte> message, sbyte magic, int maxBytes, PooledBuffer target)
    {
        using var set = new LegacyMessageSet(message, maxBytes);
        using var writer = new LegacyMessageSetWriter(magic, LegacyMessage.Read(message).Codec, logAppendTime: null, target);
        foreach (Record record in set)
        {
            writer.Append(record.Offset, record.Timestamp, record.Key, record.Value);
        }

        writer.Complete();
    }

    private static void DownConvertBatch(ReadOnlyMemory<byte> batch, sbyte magic, long fetchOffset, int maxBytes, PooledBuffer target)
    {
        var header = new RecordBatchHeader(batch.Span);
        CompressionCodec codec = header.Attributes.Codec;
        if (codec == CompressionCodec.Zstd)
        {
            throw new InvalidRecordsException(
                $"The batch at offset {header.BaseOffset} is compressed with zstd, which message format {magic} does not support.",
                ErrorCode.UnsupportedCompressionType);
        }

        using BatchRecords records = BatchRecords.Open(batch, maxBytes);
        using var writer = new LegacyMessageSetWriter(magic, codec, header.Attributes.IsLogAppendTime ? header.MaxTimestamp : null, target);
        foreach (Record record in records)
        {
            // A compressed batch stays complete, as with old brokers: clients skip records before the offset that they asked for.
            if (codec != CompressionCodec.None || record.Offset >= fetchOffset)
            {
                writer.Append(record.Offset, record.Timestamp, record.Key, record.Value);
            }
        }

        writer.Complete();
    }

    /// <summary>The options that apply to the whole set: its compression, and LogAppendTime if all messages have the same one.</summary>
    private static RecordBatchOptions Describe(ReadOnlyMemory<byte> messages, long baseOffset, bool isProduced)
    {
        var codec = CompressionCodec.None;
        sbyte magic = 0;
        long? logAppendTime = null;
        for (ReadOnlyMemory<byte> rest = messages; !rest.IsEmpty;)
        {
            LegacyMessage message = LegacyMessage.Read(rest);
            bool isFirst = rest.Length == messages.Length;
            rest = rest[message.Size..];
            if (isProduced && !isFirst && (message.Magic != magic || (message.Codec | codec) != CompressionCodec.None))
            {
                throw new InvalidRecordsException("The message set mixes two formats, or has a compressed message that is not its only message.");
            }

            magic = message.Magic;
            codec = message.Codec == CompressionCodec.None ? codec : message.Codec;
            long? appended = message.IsLogAppendTime ? message.Timestamp : null;
            logAppendTime = isFirst || logAppendTime == appended ? appended : null;
        }

        return new RecordBatchOptions { BaseOffset = baseOffset, Codec = codec, LogAppendTime = logAppendTime };
    }
}
