using System.Buffers.Binary;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.Records.Legacy;
using Barnabas.Storage;

namespace Barnabas.Broker.Sharing.DeadLetters;

/// <summary>
/// Copies records from their log into dead letters. An offset gets only the headers if its record is gone, is a transaction marker or cannot be decoded,
/// because no retry would change that. Waits for the disk. Stateless.
/// </summary>
internal static class SourceRecords
{
    private const int ReadBytes = 64 * 1024;

    /// <summary>Keeps a batch that expands enormously from exhausting the memory.</summary>
    private const int MaxDecompressedBytes = 128 * 1024 * 1024;

    /// <summary>Fills the batch, or returns why the log cannot be read now.</summary>
    public static ErrorCode Copy(PartitionLog log, DeadLetterBatch letters)
    {
        while (letters.WantsMore)
        {
            var (error, memory, length) = log.ReadToMemory(letters.NextOffset, ReadBytes, minOneMessage: true, long.MaxValue);
            using var read = memory;
            if (error == ErrorCode.OffsetOutOfRange && log.LogStartOffset > letters.NextOffset)
            {
                letters.AddHeadersBelow(log.LogStartOffset);
            }
            else if (error != ErrorCode.None)
            {
                return error;
            }
            else if (length == 0)
            {
                letters.AddHeadersBelow(long.MaxValue);
            }
            else
            {
                CopyAll(read!.Memory[..length], letters);
            }
        }

        return ErrorCode.None;
    }

    private static void CopyAll(ReadOnlyMemory<byte> batches, DeadLetterBatch letters)
    {
        long first = letters.NextOffset;
        while (letters.WantsMore && batches.Length > RecordBatchHeader.LogOverhead)
        {
            long size = RecordBatchHeader.LogOverhead + (long)BinaryPrimitives.ReadUInt32BigEndian(batches.Span[sizeof(long)..]);
            var batch = batches[..(int)Math.Min(size, batches.Length)];
            CopyBatch(batch, letters);
            batches = batches[batch.Length..];
        }

        // Damaged bytes must not be read again and again.
        letters.AddHeadersBelow(first + 1);
    }

    private static void CopyBatch(ReadOnlyMemory<byte> batch, DeadLetterBatch letters)
    {
        var fault = RecordBatchValidator.Check(batch.Span, out _);

        // An old message set starts with its last offset.
        long end = fault == RecordBatchFault.None ? new RecordBatchHeader(batch.Span).NextOffset
            : fault == RecordBatchFault.LegacyMagic ? BinaryPrimitives.ReadInt64BigEndian(batch.Span) + 1
            : letters.NextOffset;
        try
        {
            if (fault == RecordBatchFault.LegacyMagic)
            {
                using var messages = new LegacyMessageSet(batch, MaxDecompressedBytes);
                foreach (var record in messages)
                {
                    Add(record, letters);
                }
            }
            else if (fault == RecordBatchFault.None && !new RecordBatchHeader(batch.Span).Attributes.IsControl)
            {
                using var records = BatchRecords.Open(batch, MaxDecompressedBytes);
                foreach (var record in records)
                {
                    Add(record, letters);
                }
            }
        }
        catch (Exception failure) when (failure is InvalidRecordsException or DecompressionLimitException)
        {
            // The headers still say where the record is.
        }

        letters.AddHeadersBelow(end);
    }

    private static void Add(in Record record, DeadLetterBatch letters)
    {
        letters.AddHeadersBelow(record.Offset);
        if (letters.WantsMore && record.Offset == letters.NextOffset)
        {
            letters.AddCopy(record);
        }
    }
}
