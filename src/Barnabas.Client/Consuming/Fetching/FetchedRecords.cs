using Barnabas.Client.Consuming.Positions;
using Barnabas.Client.Errors;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.Records.Legacy;

namespace Barnabas.Client.Consuming.Fetching;

/// <summary>
/// The records of one partition in one fetch response, read one by one without copying. Skips control batches, aborted transactions and records before the
/// position. For the thread that polls; must be released once, whether fully read or not.
/// </summary>
internal sealed class FetchedRecords
{
    /// <summary>The maximum decompressed size of a batch: 16 times the largest batch that a broker accepts with Kafka's largest sensible settings.</summary>
    public const int MaxBatchBytes = 1 << 30;

    private readonly int _length;
    private readonly AbortedTransactions? _aborted;
    private readonly bool _checkCrcs;
    private readonly BatchOpener _open;
    private ReadOnlyMemory<byte> _left;
    private BatchRecords _batch;
    private RecordIterator _records;
    private bool _isOpen;

    private FetchedRecords(
        SharedFetchResponse answer, RequestedPartition asked, ReadOnlyMemory<byte> records, AbortedTransactions? aborted, bool checkCrcs, BatchOpener open)
    {
        Response = answer;
        Asked = asked;
        _left = records;
        _length = records.Length;
        _aborted = aborted;
        _checkCrcs = checkCrcs;
        _open = open;
        Position = new(asked.Offset, asked.LastFetchedEpoch < 0 ? null : asked.LastFetchedEpoch);
        answer.Share(this);
    }

    /// <inheritdoc cref="BatchRecords.Open"/>
    public delegate BatchRecords BatchOpener(ReadOnlyMemory<byte> bytes, int maxBytes);

    public RequestedPartition Asked { get; }

    public SharedFetchResponse Response { get; }

    public bool IsReleased { get; private set; }

    /// <summary>The size of the batches that reading has reached, or of the first batch if it has reached none. Invalid after the release.</summary>
    public int BytesBegun => _left.Length < _length ? _length - _left.Length : new RecordBatchHeader(_left.Span).SizeInBytes;

    /// <summary>After the last record taken or the last batch skipped.</summary>
    public Position Position { get; private set; }

    public FetchedBatch Batch { get; private set; }

    public ref readonly Record Current => ref _records.Current;

    /// <summary>The partition's records and the position after the last of them; null if the response has no complete batch.</summary>
    /// <exception cref="InvalidRecordsException">The data does not begin with a batch or a readable message.</exception>
    public static (FetchedRecords Records, Position End)? Of(
        SharedFetchResponse answer, RequestedPartition asked, FetchResponse.PartitionData data, ConsumerOptions options, BatchOpener open)
    {
        ReadOnlyMemory<byte> bytes = data.Records.IsNull ? default : data.Records.Memory;
        if (LegacyConverter.IsLegacy(bytes.Span))
        {
            bytes = LegacyRecords.Convert(bytes, MaxBatchBytes);
        }

        var batches = new RecordBatchEnumerator(bytes.Span);
        Position? end = null;
        while (batches.MoveNext())
        {
            RecordBatchHeader batch = batches.Current;
            if (options.OnCompacted is { } onCompacted && batch.NextOffset - (end?.Offset ?? asked.Offset) > batch.RecordCount)
            {
                onCompacted(asked.Partition, batch.NextOffset);
            }

            end = FetchedBatch.Of(batch).After;
        }

        if (end is not { } after)
        {
            return batches.Fault is RecordBatchFault.None or RecordBatchFault.Incomplete
                ? null
                : throw new InvalidRecordsException($"The data is not a record batch: {batches.Fault}.");
        }

        bool filters = options.IsolationLevel == IsolationLevel.ReadCommitted;
        var records = new FetchedRecords(answer, asked, bytes[..batches.Position], filters ? new(data.AbortedTransactions ?? []) : null, options.CheckCrcs, open);
        return (records, after.Offset > asked.Offset ? after : records.Position);
    }

    /// <summary>Moves to the next record for the application; false at the end. After any exception the rest must be dropped and fetched again.</summary>
    /// <exception cref="RecordDeserializationException">The batch at <see cref="Position"/> is damaged.</exception>
    public bool MoveNext()
    {
        try
        {
            while (_isOpen || TryOpen())
            {
                while (_records.MoveNext())
                {
                    long offset = _records.Current.Offset;
                    if (offset >= Position.Offset)
                    {
                        Position = new(offset + 1, Batch.LeaderEpoch);
                        return true;
                    }
                }

                Close();
                Pass(Batch);
            }

            return false;
        }
        catch (InvalidRecordsException e)
        {
            throw Damaged(e);
        }
    }

    public void Release()
    {
        if (!IsReleased)
        {
            IsReleased = true;
            Close();
            Response.Release();
        }
    }

    private bool TryOpen()
    {
        while (!_left.IsEmpty)
        {
            var header = new RecordBatchHeader(_left.Span);
            ReadOnlyMemory<byte> bytes = _left[..header.SizeInBytes];
            if (_checkCrcs && RecordBatchValidator.Check(bytes.Span, out _) is var fault and not RecordBatchFault.None)
            {
                throw Damaged(new InvalidRecordsException($"The batch at offset {header.BaseOffset} is damaged: {fault}."));
            }

            _left = _left[bytes.Length..];
            Batch = FetchedBatch.Of(header);
            if (header.Attributes.IsControl)
            {
                EndTransaction(bytes, header.ProducerId);
            }
            else if (_aborted?.Contains(header) != true)
            {
                _batch = _open(bytes, MaxBatchBytes);
                _records = _batch.GetEnumerator();
                return _isOpen = true;
            }

            Pass(Batch);
        }

        return false;
    }

    private void EndTransaction(ReadOnlyMemory<byte> bytes, long producerId)
    {
        if (_aborted is null)
        {
            return;
        }

        // Opens the transactions that began before this marker, some of them perhaps within this response, so that the marker can close its own.
        _aborted.Contains(new RecordBatchHeader(bytes.Span));
        using BatchRecords batch = _open(bytes, MaxBatchBytes);
        foreach (Record record in batch)
        {
            if (ControlRecords.TypeOf(record) == ControlRecordType.Abort)
            {
                _aborted.End(producerId);
            }
        }
    }

    /// <summary>Moves the position to the end of a batch, which may be beyond its last record because compaction removed those after it.</summary>
    private void Pass(FetchedBatch batch)
    {
        if (batch.After.Offset > Position.Offset)
        {
            Position = batch.After;
        }
    }

    private void Close()
    {
        if (_isOpen)
        {
            _isOpen = false;
            _batch.Dispose();
        }
    }

    private RecordDeserializationException Damaged(InvalidRecordsException reason)
    {
        Close();
        _left = default;
        return new(Asked.Partition, Position.Offset, "record batch", reason);
    }
}
