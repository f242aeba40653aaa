using Barnabas.Memory;
using Barnabas.Network.Serving;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.Records.Legacy;
using Barnabas.Storage;
using Barnabas.Storage.Logs;

namespace Barnabas.Broker.Producing;

/// <summary>
/// Checks what a produce request may contain for a partition, which depends on its version: exactly one record batch from v3 on, with zstd from v7 on (KIP-110);
/// before v3 batches, or a message set of format v0 or v1, which is converted to a batch. Stateless.
/// </summary>
internal static class ProducedRecords
{
    /// <summary>Up to this many compressed bytes in a request, changing threads costs a noticeable share of the check.</summary>
    public const int MaxQuickBytes = 32 * 1024;

    /// <summary>Even the smallest batch needs a decoder, and may expand.</summary>
    private const int MinCountedBytes = 512;

    private const short FirstVersionWithBatches = 3;
    private const short FirstVersionWithZstd = 7;

    /// <summary>The size limit of a decompressed message set, which is also that of a whole request.</summary>
    private const int MaxUnfoldedBytes = 100 * 1024 * 1024;

    /// <summary>Whether a producer of this version gets a successful response even if none of its records is complete.</summary>
    public static bool MayBeNothing(short version, RecordData records) => version < FirstVersionWithBatches && !records.IsNull;

    /// <summary>The work of checking a batch, as a number of compressed bytes. Rewriting it is never quick.</summary>
    public static long WorkOf(short version, RecordData records, PartitionLog log)
    {
        ReadOnlySpan<byte> batch = records.Memory.Span;
        if (version < FirstVersionWithBatches)
        {
            return int.MaxValue;
        }

        if (RecordBatchValidator.CheckFrame(batch, out int size) != RecordBatchFault.None)
        {
            return 0;
        }

        long ofRecords = Math.Max(new RecordBatchHeader(batch).RecordCount, 0);
        if (!log.OpensRecords(batch))
        {
            return ofRecords;
        }

        return BatchRecompression.IsNeeded(batch, log.Config) ? int.MaxValue : ofRecords + Math.Max(size, MinCountedBytes);
    }

    /// <summary>Checks the records and converts old message sets to a batch.</summary>
    public static (ErrorCode Error, string? Message) Admit(short version, ref Memory<byte> records, RequestMemory? memory)
    {
        if (version < FirstVersionWithBatches)
        {
            return AdmitOld(ref records, memory);
        }

        switch (RecordBatchValidator.CheckFrame(records.Span, out int size))
        {
            case RecordBatchFault.None:
                break;
            case RecordBatchFault.Incomplete:
                return (ErrorCode.InvalidRecord, $"Produce requests with version {version} must have at least one record batch per partition");
            case RecordBatchFault.LegacyMagic:
                return (ErrorCode.InvalidRecord, $"Produce requests with version {version} are only allowed to contain record batches with magic version 2");
            case var fault:
                return (fault.ToErrorCode(), $"The record batch is not valid: {fault}");
        }

        switch (RecordBatchValidator.CheckFrame(records.Span[size..], out _))
        {
            case RecordBatchFault.Incomplete:
                // There is nothing more, or an incomplete batch, which Apache Kafka ignores too.
                records = records[..size];
                break;
            case RecordBatchFault.None or RecordBatchFault.LegacyMagic:
                return (ErrorCode.InvalidRecord, $"Produce requests with version {version} are only allowed to contain exactly one record batch per partition");
            case var fault:
                return (fault.ToErrorCode(), $"The data after the record batch is not valid: {fault}");
        }

        bool isZstd = new RecordBatchHeader(records.Span).Attributes.Codec == CompressionCodec.Zstd;
        return isZstd && version < FirstVersionWithZstd
            ? (ErrorCode.UnsupportedCompressionType, $"Produce requests with version {version} are not allowed to use ZStandard compression")
            : (ErrorCode.None, null);
    }

    private static byte[] UpConvert(ReadOnlyMemory<byte> messages, RequestMemory? memory)
    {
        if (memory is null)
        {
            return Convert(MaxUnfoldedBytes);
        }

        byte[] batch = memory.Budget.Convert(memory.Owner, messages.Length, MaxUnfoldedBytes, Convert);
        return memory.TryReserve(batch.Length)
            ? batch
            : throw new InvalidRecordsException(memory.Budget.Refusal(memory.Owner, MemoryUse.Requests, batch.Length), DecompressionMemory.Busy);

        byte[] Convert(int maxBytes) => LegacyConverter.UpConvert(messages, maxBytes, firstOffset: 0);
    }

    /// <summary>Checks the records of an old version, whose last batch or message may be incomplete.</summary>
    private static (ErrorCode, string?) AdmitOld(ref Memory<byte> records, RequestMemory? memory)
    {
        try
        {
            records = records[..RecordFrames.SizeOfWhole(records.Span)];
            if (LegacyConverter.IsLegacy(records.Span))
            {
                records = UpConvert(records, memory);
            }

            return (ErrorCode.None, null);
        }
        catch (InvalidRecordsException invalid)
        {
            return (invalid.ErrorCode, invalid.Message);
        }
    }
}
