using System.Buffers.Binary;
using Barnabas.Protocol.Errors;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.Wire;
using Barnabas.Storage;
using Barnabas.Storage.Logs;
using Barnabas.Storage.Segments;

namespace Barnabas.Broker.Partitions;

/// <summary>
/// A search for the offset from which a range of a log has only transaction markers and aborted records. A consumer that
/// has come that far has nothing to read. ListOffsets carries the search and its result in a tagged field.
/// </summary>
/// <param name="From">The first offset of the range.</param>
/// <param name="To">The offset after the range. No transaction that began before it may be open.</param>
internal readonly record struct RecordsEnd(long From, long To)
{
    /// <summary>Earlier batches count as records.</summary>
    public const int MaxBatches = 100_000;

    /// <summary>The first version of ListOffsets with tagged fields.</summary>
    public const short FirstVersion = 6;

    public static RecordsEnd? AskedIn(List<RawTaggedField>? fields) =>
        NumbersIn(fields) is [var from, var to] ? new RecordsEnd(from, to) : null;

    /// <summary>Null if the leader could not search, or does not know the field.</summary>
    public static long? FoundIn(List<RawTaggedField>? fields) => NumbersIn(fields) is [var end] ? end : null;

    public static List<RawTaggedField>? ResultOf(long? end) => end is { } found ? FieldsOf(found) : null;

    public List<RawTaggedField> ToFields() => FieldsOf(From, To);

    /// <summary>Reads the headers of batches backwards, so it may wait for the disk.</summary>
    /// <returns><see cref="From"/> if the range has no record; null if the log cannot be read now.</returns>
    public long? FindIn(Partition partition)
    {
        PartitionLog log = partition.Log;
        if (log.Activity.IsStalled || To > partition.HighWatermark)
        {
            return null;
        }

        List<AbortedTransaction> aborted = [];
        long end = To;
        for (int batches = 0; end > Math.Max(From, log.LogStartOffset); batches++)
        {
            if (batches == MaxBatches || end <= log.LocalLogStartOffset)
            {
                return end;
            }

            long? before = SkipBatchBefore(end, log, aborted);
            if (before is null || before == end)
            {
                return before;
            }

            end = before.Value;
        }

        return From;
    }

    /// <summary>Returns <paramref name="end"/> if the batch before it has records, or else that batch's first offset.</summary>
    private static long? SkipBatchBefore(long end, PartitionLog log, List<AbortedTransaction> aborted)
    {
        LogReadResult read = log.Read(end - 1, RecordBatchHeader.Size, minOneMessage: true, end);
        using FileRecords? records = read.Records;
        if (records is null)
        {
            // Without an error, compaction has removed the offset.
            return read.ErrorCode == ErrorCode.None ? end - 1 : null;
        }

        Span<byte> bytes = stackalloc byte[RecordBatchHeader.Size];
        try
        {
            records.Read(0, bytes);
        }
        catch (IOException)
        {
            // The log has reported the failure.
            return null;
        }

        var batch = new RecordBatchHeader(bytes);
        if (batch.Magic != RecordBatchHeader.CurrentMagic)
        {
            return end;
        }

        if (batch.Attributes.IsControl || batch.RecordCount == 0 || IsAborted(batch, aborted))
        {
            return batch.BaseOffset;
        }

        if (!batch.Attributes.IsTransactional)
        {
            return end;
        }

        if (log.ReadAbortedTransactions(batch.BaseOffset, records, out var found) != ErrorCode.None || found is null)
        {
            return null;
        }

        aborted.Clear();
        aborted.AddRange(found);
        return IsAborted(batch, aborted) ? batch.BaseOffset : end;
    }

    private static bool IsAborted(RecordBatchHeader batch, List<AbortedTransaction> aborted)
    {
        long producer = batch.ProducerId, offset = batch.BaseOffset;
        return aborted.Exists(one => one.ProducerId == producer && one.FirstOffset <= offset && offset <= one.LastOffset);
    }

    private static List<RawTaggedField> FieldsOf(params ReadOnlySpan<long> numbers)
    {
        byte[] data = new byte[numbers.Length * sizeof(long)];
        for (int i = 0; i < numbers.Length; i++)
        {
            BinaryPrimitives.WriteInt64BigEndian(data.AsSpan(i * sizeof(long)), numbers[i]);
        }

        return [new RawTaggedField(ExtensionTags.RecordsEnd, data)];
    }

    private static long[] NumbersIn(List<RawTaggedField>? fields) =>
        fields?.Find(static field => field.Tag == ExtensionTags.RecordsEnd) is { Data.Length: sizeof(long) or 2 * sizeof(long) } found
            ? [.. found.Data.ToArray().Chunk(sizeof(long)).Select(static bytes => BinaryPrimitives.ReadInt64BigEndian(bytes))]
            : [];
}
