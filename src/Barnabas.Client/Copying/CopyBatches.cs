using System.Buffers.Binary;
using Barnabas.Client.Consuming.Fetching;
using Barnabas.Protocol.Copying;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.Records.Legacy;

namespace Barnabas.Client.Copying;

/// <summary>
/// The batches of one partition for one copy request. They keep their offsets and their compressed bytes, and lose their producers
/// and transactions. Markers stay, so that both logs end at the same offset. Does no I/O, and is owned by one task.
/// </summary>
/// <param name="expectedEnd">Where the copy ends now.</param>
/// <param name="position">The source's next offset. It is above the copy's end if aborted batches lie in between.</param>
internal sealed class CopyBatches(long expectedEnd, long position) : IDisposable
{
    private PooledBuffer? _buffer;

    public long ExpectedEnd { get; } = expectedEnd;

    /// <summary>Where the copy ends once these batches are appended.</summary>
    public long End { get; private set; } = expectedEnd;

    /// <summary>The offset to fetch next.</summary>
    public long Position { get; private set; } = Math.Max(position, expectedEnd);

    public ReadOnlyMemory<byte> Bytes => _buffer is null ? default : _buffer.WrittenMemory[CopyEnvelope.Size..];

    public int Size => Bytes.Length;

    public bool IsEmpty => _buffer is null;

    /// <summary>The number of records, without markers.</summary>
    public long Records { get; private set; }

    /// <summary>At or below the first offset that the source lacks, or null if it has all. Aborted batches are no gap.</summary>
    public long? FirstGap { get; private set; }

    /// <summary>That of the batches in the source, if they came late.</summary>
    public Arrival? Arrival { get; init; }

    /// <summary>Called with the first and last offset of each transaction marker and each aborted batch, in order.</summary>
    public Action<long, long>? OnWithoutRecords { get; init; }

    /// <summary>Adds a partition's part of the response to a fetch with <c>read_committed</c>. An incomplete last batch is left out.</summary>
    /// <returns>Null, or a sentence about a damaged batch. The batches before that one are added.</returns>
    public string? AddFetched(ReadOnlyMemory<byte> records, IEnumerable<FetchResponse.AbortedTransaction>? aborted)
    {
        var transactions = aborted is null ? null : new AbortedTransactions(aborted);
        try
        {
            for (int size; (size = RecordFrames.SizeOfFirst(records.Span)) > 0; records = records[size..])
            {
                ReadOnlyMemory<byte> batch = Checked(records[..size]);
                Add(batch, transactions is not null && IsAborted(batch, transactions), records.Length);
            }

            return null;
        }
        catch (InvalidRecordsException damage)
        {
            return $"The source's batch at offset {Position} is damaged. {damage.Message}";
        }
    }

    /// <summary>Lets the copy end at <paramref name="offset"/> or later, so that its log start can be moved there.</summary>
    public void SkipTo(long offset)
    {
        if (offset > End)
        {
            Write(CopyEnvelope.Marker(offset - 1), expectedBytes: 0);
        }

        Position = Math.Max(Position, offset);
    }

    /// <summary>Returns the partition's records in the request.</summary>
    public ReadOnlyMemory<byte> Enclose(MirrorSetting setting)
    {
        if (_buffer is null)
        {
            byte[] envelope = new byte[CopyEnvelope.Size];
            CopyEnvelope.Write(envelope, ExpectedEnd, setting);
            return envelope;
        }

        CopyEnvelope.Write(_buffer.WrittenSpan, ExpectedEnd, setting);
        return _buffer.WrittenMemory;
    }

    public void Dispose()
    {
        _buffer?.Dispose();
        _buffer = null;
    }

    /// <summary>Converts a message of format 0 or 1, which checks it too.</summary>
    private static ReadOnlyMemory<byte> Checked(ReadOnlyMemory<byte> batch)
    {
        if (LegacyConverter.IsLegacy(batch.Span))
        {
            return LegacyConverter.UpConvert(batch, FetchedRecords.MaxBatchBytes);
        }

        RecordBatchFault fault = RecordBatchValidator.Check(batch.Span, out _);
        return fault == RecordBatchFault.None ? batch : throw new InvalidRecordsException($"Its fault is {fault}.");
    }

    private static bool IsAborted(ReadOnlyMemory<byte> batch, AbortedTransactions transactions)
    {
        var header = new RecordBatchHeader(batch.Span);
        bool isAborted = transactions.Contains(header);
        if (header.Attributes.IsControl)
        {
            using BatchRecords markers = BatchRecords.Open(batch, FetchedRecords.MaxBatchBytes);
            foreach (Record marker in markers)
            {
                if (ControlRecords.TypeOf(marker) == ControlRecordType.Abort)
                {
                    transactions.End(header.ProducerId);
                }
            }
        }

        return isAborted;
    }

    /// <summary>Returns the part of a batch from an offset on. If that has no record, a marker keeps the batch's end.</summary>
    private static byte[] From(long offset, ReadOnlyMemory<byte> batch)
    {
        using BatchRecords records = BatchRecords.Open(batch, FetchedRecords.MaxBatchBytes);
        using var builder = new RecordBatchBuilder(RecordBatchOptions.Of(records.Header) with { BaseOffset = offset });
        long previous = offset - 1;
        foreach (Record record in records)
        {
            if (record.Offset < offset)
            {
                continue;
            }

            if (record.Offset <= previous || record.Offset > records.Header.LastOffset)
            {
                throw new InvalidRecordsException($"Its record with the offset {record.Offset} is out of order.");
            }

            builder.Append(record);
            previous = record.Offset;
        }

        return builder.Count > 0 ? builder.ToArray() : CopyEnvelope.Marker(records.Header.LastOffset);
    }

    private static void RemoveProducer(Span<byte> batch)
    {
        var header = new RecordBatchHeader(batch);
        if (header is { ProducerId: -1, Attributes.IsTransactional: false })
        {
            return;
        }

        // Markers lose the flag too. Apache Kafka's cleaner gives up a partition that has a transaction without a producer.
        short attributes = header.Attributes.WithoutTransactional().Bits;
        BinaryPrimitives.WriteInt16BigEndian(batch[RecordBatchHeader.AttributesOffset..], attributes);

        // Id, epoch and sequence become -1.
        batch[RecordBatchHeader.ProducerIdOffset..RecordBatchHeader.RecordCountOffset].Fill(0xFF);
        RecordBatchStamp.RenewCrc(batch);
    }

    private void Add(ReadOnlyMemory<byte> batch, bool isAborted, int expectedBytes)
    {
        var header = new RecordBatchHeader(batch.Span);
        if (header.NextOffset <= Position)
        {
            return;
        }

        if (!isAborted)
        {
            Write(header.BaseOffset < Position ? From(Position, batch) : batch.Span, expectedBytes);
        }

        if (isAborted || (header.Attributes.IsControl && !CopyEnvelope.IsFiller(header)))
        {
            OnWithoutRecords?.Invoke(header.BaseOffset, header.LastOffset);
        }

        if (header.BaseOffset > Position || header.RecordCount <= header.LastOffsetDelta)
        {
            FirstGap ??= Position;
        }

        Position = header.NextOffset;
    }

    private void Write(ReadOnlySpan<byte> batch, int expectedBytes)
    {
        if (_buffer is null)
        {
            _buffer = new PooledBuffer(Math.Max(expectedBytes, CopyEnvelope.Size + batch.Length));
            _buffer.Advance(CopyEnvelope.Size);
        }

        _buffer.Write(batch);
        RemoveProducer(_buffer.WrittenSpan[^batch.Length..]);
        var header = new RecordBatchHeader(batch);
        Records += header.Attributes.IsControl ? 0 : header.RecordCount;
        End = header.NextOffset;
    }
}
