using System.Buffers.Binary;
using Barnabas.Memory;
using Barnabas.Storage.Segments;
using Barnabas.Storage.Tiering.Cache;
using Barnabas.Storage.Tiering.Catalog;

namespace Barnabas.Storage.Tiering.Reading;

/// <summary>
/// Collects aborted transactions from the indexes of remote segments. Only a later abort marker can tell that no transaction of
/// a range is still open, so a log without aborts has to be searched to its end. Thread-safe.
/// </summary>
internal sealed class AbortedSearch(ReadContext context)
{
    private const int EntriesAtOnce = 900;
    private const int MaxPartitions = 4096;
    private const int MaxSpansOfPartition = 4;

    /// <summary>
    /// What earlier searches have found free of markers, newest first. It spares each fetch the way to the end.
    /// </summary>
    private readonly Dictionary<RemotePartition, List<QuietSpan>> _quiet = [];

    public async ValueTask<RemoteAborted> RunAsync(RemoteLog log, EpochHistory history, long from, long to, CacheAccess access)
    {
        List<AbortedTransaction> found = [];
        long offset = from;
        long quietStart = from;
        for (int step = 0; log.Find(offset, history) is { } range; step++)
        {
            await context.StepAsync(step, access).ConfigureAwait(false);
            RemoteSegment segment = range.Segment;
            if (QuietAt(segment.Partition, offset, history) is { } known)
            {
                quietStart = Math.Min(quietStart, known.Start);
                offset = known.End;
                continue;
            }

            CachedObject? index = segment.TxnIndexEmpty
                ? null
                : (await context.OpenAsync(segment, access).ConfigureAwait(false)).TransactionIndex;
            if (index is { Length: > 0 })
            {
                var wanted = new Wanted(offset, range.End, to);
                if (await CollectAsync(segment, index, wanted, found, access).ConfigureAwait(false) is { } end)
                {
                    return new RemoteAborted(found, IsComplete: true, end);
                }

                quietStart = range.End;
            }
            else
            {
                NoteQuiet(segment.Partition, new QuietSpan(quietStart, range.End, history.EpochOf(range.End - 1)));
            }

            offset = range.End;
        }

        return new RemoteAborted(found, IsComplete: false, offset);
    }

    /// <summary>The index has no checksum. So it is checked against everything that holds for such entries.</summary>
    private static bool TryParse(ReadOnlySpan<byte> entry, long previousMarker, long endOffset, out AbortedTransaction aborted)
    {
        aborted = new AbortedTransaction(
            ProducerId: BinaryPrimitives.ReadInt64BigEndian(entry[2..]),
            FirstOffset: BinaryPrimitives.ReadInt64BigEndian(entry[10..]),
            LastOffset: BinaryPrimitives.ReadInt64BigEndian(entry[18..]),
            LastStableOffset: BinaryPrimitives.ReadInt64BigEndian(entry[26..]));
        return BinaryPrimitives.ReadInt16BigEndian(entry) == 0
            && aborted is { ProducerId: >= 0, FirstOffset: >= 0, LastStableOffset: >= 0 }
            && aborted.FirstOffset <= aborted.LastOffset
            && aborted.LastOffset > previousMarker
            && aborted.LastOffset <= endOffset;
    }

    /// <summary>Returns the offset after the marker that ends the search, or null if it goes on.</summary>
    private async ValueTask<long?> CollectAsync(
        RemoteSegment segment, CachedObject index, Wanted wanted, List<AbortedTransaction> found, CacheAccess access)
    {
        const int Size = TransactionIndex.EntrySize;
        if (index.Length % Size != 0)
        {
            throw context.Segments.Unreadable(index.Key, $"its index of aborted transactions cannot have {index.Length} bytes");
        }

        byte[] buffer = SharedArrays.Rent(EntriesAtOnce * Size);
        try
        {
            long previous = segment.StartOffset - 1;
            for (int position = 0, step = 0; position < index.Length; step++)
            {
                await context.StepAsync(step, access).ConfigureAwait(false);
                int count = Math.Min(EntriesAtOnce * Size, index.Length - position);
                await context.Reader.CopyAsync(index, position, buffer.AsMemory(0, count), access).ConfigureAwait(false);
                for (int at = 0; at < count; at += Size, position += Size)
                {
                    if (!TryParse(buffer.AsSpan(at, Size), previous, segment.EndOffset, out AbortedTransaction aborted))
                    {
                        context.Reader.Distrust(index, position, Size);
                        string reason = $"entry {position / Size} of its aborted transactions is damaged";
                        throw context.Segments.Unreadable(index.Key, reason);
                    }

                    previous = aborted.LastOffset;
                    if (aborted.LastOffset < wanted.FirstMarker || aborted.LastOffset >= wanted.MarkersEnd)
                    {
                        continue;
                    }

                    if (aborted.FirstOffset < wanted.RecordsEnd)
                    {
                        found.Add(aborted);
                    }

                    // A follower of Apache Kafka takes the stable offset after all batches of a fetch, and leaves the
                    // marker's producer out. It may then lie beyond the marker, and beyond that producer's next records.
                    if (Math.Min(aborted.LastStableOffset, aborted.LastOffset + 1) >= wanted.RecordsEnd)
                    {
                        return aborted.LastOffset + 1;
                    }
                }
            }

            return null;
        }
        finally
        {
            SharedArrays.Return(buffer);
        }
    }

    private QuietSpan? QuietAt(RemotePartition partition, long offset, EpochHistory history)
    {
        lock (_quiet)
        {
            return _quiet.GetValueOrDefault(partition)
                ?.Find(span => span.Start <= offset && offset < span.End && span.IsOf(history));
        }
    }

    private void NoteQuiet(RemotePartition partition, QuietSpan span)
    {
        lock (_quiet)
        {
            if (!_quiet.TryGetValue(partition, out List<QuietSpan>? spans))
            {
                if (_quiet.Count == MaxPartitions)
                {
                    _quiet.Clear();
                }

                spans = [];
                _quiet.Add(partition, spans);
            }

            spans.RemoveAll(other => other.Start >= span.Start && other.End <= span.End);
            spans.Insert(0, span);
            if (spans.Count > MaxSpansOfPartition)
            {
                spans.RemoveAt(MaxSpansOfPartition);
            }
        }
    }

    /// <summary>The markers that count in one segment, and the end of the records that were read.</summary>
    private readonly record struct Wanted(long FirstMarker, long MarkersEnd, long RecordsEnd);

    /// <summary>
    /// Offsets without an abort marker. That is true for ever, of every log that has the epoch at the last of them.
    /// </summary>
    private sealed record QuietSpan(long Start, long End, int LastEpoch)
    {
        public bool IsOf(EpochHistory history) => history.RangeOf(LastEpoch) is var (start, end) && start < End && End <= end;
    }
}
