using Barnabas.Coordination.Sharing;
using Barnabas.Protocol.Records;

namespace Barnabas.Broker.Sharing;

/// <summary>Consecutive records of one stored batch, decompressed and indexed. Immutable.</summary>
internal sealed class BatchWindow
{
    private const int MinBytes = 64 * 1024;
    private const int IndexBytesPerRecord = 72;

    /// <summary>A batch that is read from front to back is unpacked about this often.</summary>
    private const int WindowsPerBatch = 4;

    private readonly RecordBatchOptions _options;
    private readonly List<Record> _records = [];
    private readonly List<long> _offsets = [];
    private readonly long _first;
    private readonly long _last;

    /// <summary>Copies the records between two offsets, and some after them.</summary>
    public BatchWindow(BatchRecords source, long first, long last)
    {
        _options = RecordBatchOptions.Of(source.Header) with { Codec = CompressionCodec.None };
        _first = first;
        _last = source.Header.LastOffset;
        int minRecords = Math.Min(source.Header.RecordCount / WindowsPerBatch, SharePartition.MaxRoundedInFlight);
        using var builder = new RecordBatchBuilder(_options);
        foreach (var record in source)
        {
            if (record.Offset > last && builder.Count >= minRecords && builder.UncompressedSize >= MinBytes)
            {
                _last = record.Offset - 1;
                break;
            }

            if (record.Offset >= first)
            {
                builder.Append(record);
            }
        }

        Bytes = builder.UncompressedSize + ((long)builder.Count * IndexBytesPerRecord);
        if (builder.Count > 0)
        {
            byte[] copy = builder.ToArray();
            _records.Capacity = builder.Count;
            _offsets.Capacity = builder.Count;
            foreach (var record in new RecordIterator(copy.AsMemory(RecordBatchHeader.Size), new RecordBatchHeader(copy)))
            {
                _records.Add(record);
                _offsets.Add(record.Offset);
            }
        }
    }

    public long Bytes { get; }

    public bool Covers(long first, long last) => _first <= first && last <= _last;

    /// <summary>
    /// Returns the batch with only the delivered records, as compaction would leave it. Null if it has none, or would
    /// not be smaller than <paramref name="maxBytes"/>.
    /// </summary>
    public byte[]? Cut(List<Delivery> deliveries, int maxBytes)
    {
        using var builder = new RecordBatchBuilder(_options);
        foreach (var (first, last, _) in deliveries)
        {
            int found = _offsets.BinarySearch(first);
            for (int i = found < 0 ? ~found : found; i < _offsets.Count && _offsets[i] <= last; i++)
            {
                if (builder.UncompressedSize + _records[i].BodySize >= maxBytes)
                {
                    return null;
                }

                builder.Append(_records[i]);
            }
        }

        return builder.Count > 0 && builder.UncompressedSize < maxBytes ? builder.ToArray() : null;
    }
}
