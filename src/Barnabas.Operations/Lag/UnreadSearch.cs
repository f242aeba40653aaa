using Barnabas.Client;
using Barnabas.Client.Consuming.Fetching;
using Barnabas.Operations.Records;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Records;

namespace Barnabas.Operations.Lag;

/// <summary>
/// Finds the first record from each of several offsets of one partition. A fetch can name a partition only once, so the
/// search reads the two outer offsets, and then halves the range that spans the most time. Owned by one lookup.
/// </summary>
/// <remarks><c>offsets</c> are distinct and ascend.</remarks>
internal sealed class UnreadSearch(TopicPartition partition, int leader, long[] offsets)
{
    /// <summary>Of a response, and of a batch after decompression.</summary>
    public const int MaxBytes = 4 << 20;

    private const int FirstBytes = 32 << 10, Growth = 4;

    /// <summary>With more offsets than this, those between two records that are at most <see cref="ToleranceMs"/> apart are not read.</summary>
    private const int MaxExactOffsets = 4, ToleranceMs = 1000;

    private readonly UnreadRecord?[] _records = new UnreadRecord?[offsets.Length];

    /// <summary>An offset that is settled without a record has only transaction markers and aborted records after it.</summary>
    private readonly bool[] _isSettled = new bool[offsets.Length];
    private int _asked;
    private long? _resumeAt;
    private int _bytes = FirstBytes;

    /// <summary>Only a read_committed fetch names the aborted records, but it returns nothing from this offset on.</summary>
    private long _stableOffset = long.MaxValue;

    /// <summary>Null once nothing is left to read.</summary>
    public BatchReader.Place? Next()
    {
        _asked = _resumeAt is null ? Choose() : _asked;
        if (_asked < 0 || _bytes > MaxBytes)
        {
            return null;
        }

        long offset = _resumeAt ?? offsets[_asked];
        return new BatchReader.Place(partition, leader, offset, _bytes) { IsCommitted = offset < _stableOffset };
    }

    /// <param name="data">The response for <see cref="Next"/>.</param>
    /// <param name="hadRoom">False if other partitions may have filled the response.</param>
    public void Take(FetchResponse.PartitionData data, bool hadRoom)
    {
        int index = _asked;
        long? next = null;
        _stableOffset = data.LastStableOffset;
        var aborted = new AbortedTransactions(data.AbortedTransactions ?? []);
        var batches = new RecordBatchEnumerator(data.Records.Memory.Span);
        while (index < offsets.Length && batches.MoveNext())
        {
            RecordBatchHeader batch = batches.Current;
            next = batch.NextOffset;
            bool isAborted = aborted.Contains(batch);
            if (batch.Attributes.IsControl)
            {
                aborted.End(batch.ProducerId);
            }
            else if (!isAborted && batch.LastOffset >= offsets[index])
            {
                index = ReadBatch(data.Records.Memory.Slice(batches.Position, batch.SizeInBytes), index);
            }
        }

        if (next is null)
        {
            _bytes *= hadRoom ? Growth : 1;
            return;
        }

        if (next >= data.HighWatermark)
        {
            _isSettled.AsSpan(index).Fill(true);
        }

        _resumeAt = _isSettled[_asked] ? null : next;

        // An aborted transaction may be long.
        _bytes = _resumeAt is null ? _bytes : Math.Min(_bytes * Growth, MaxBytes);
    }

    /// <summary>False if the record is unknown. It is null if no record follows the offset.</summary>
    public bool TryFind(long offset, out UnreadRecord? record)
    {
        int index = Array.BinarySearch(offsets, offset);
        record = _records[index];
        if (_isSettled[index])
        {
            return record is not { Timestamp: < 0 };
        }

        int later = Array.IndexOf(_isSettled, true, index);
        if (later < 0 || _records[later] is not { Timestamp: >= 0 and var timestamp })
        {
            return false;
        }

        int earlier = Array.LastIndexOf(_isSettled, true, index);
        record = new UnreadRecord(offset, timestamp) { IsLowerBound = earlier < 0 || SpanMs(earlier, later) > ToleranceMs };
        return true;
    }

    private int Choose()
    {
        if (!_isSettled[0] || !_isSettled[^1])
        {
            return _isSettled[0] ? offsets.Length - 1 : 0;
        }

        int middle = -1;
        double widest = offsets.Length > MaxExactOffsets ? ToleranceMs : -1;
        for (int low = 0, high; low < offsets.Length - 1; low = high)
        {
            high = Array.IndexOf(_isSettled, true, low + 1);
            if (high - low > 1 && SpanMs(low, high) > widest)
            {
                widest = SpanMs(low, high);
                middle = (low + high) / 2;
            }
        }

        return middle;
    }

    private double SpanMs(int low, int high) =>
        _records[low] is { } first && _records[high] is { } last ? Math.Abs((double)last.Timestamp - first.Timestamp) : double.MaxValue;

    /// <summary>Returns the index of the first offset that lies behind the batch's records.</summary>
    private int ReadBatch(ReadOnlyMemory<byte> bytes, int index)
    {
        var batch = new RecordBatchHeader(bytes.Span);

        // Most commits lie between two batches, and the header then says enough.
        if (batch.RecordCount == batch.LastOffsetDelta + 1 && batch.Attributes is { HasDeleteHorizon: false, IsLogAppendTime: false })
        {
            index = Settle(index, batch.BaseOffset, batch.BaseTimestamp);
        }

        if (index == offsets.Length || offsets[index] > batch.LastOffset)
        {
            return index;
        }

        try
        {
            using var records = BatchRecords.Open(bytes, MaxBytes);
            foreach (ref readonly Record record in records)
            {
                index = Settle(index, record.Offset, record.Timestamp);
            }
        }
        catch (InvalidRecordsException)
        {
            for (; index < offsets.Length && offsets[index] <= batch.LastOffset; index++)
            {
                _records[index] = new UnreadRecord(Math.Max(offsets[index], batch.BaseOffset), batch.MaxTimestamp) { IsLowerBound = true };
                _isSettled[index] = true;
            }
        }

        return index;
    }

    private int Settle(int index, long offset, long timestamp)
    {
        for (; index < offsets.Length && offsets[index] <= offset; index++)
        {
            _records[index] = new UnreadRecord(offset, timestamp);
            _isSettled[index] = true;
        }

        return index;
    }
}
