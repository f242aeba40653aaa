using Barnabas.Storage.Checkpoints;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Epochs;

/// <summary>
/// Checks the entries of a <c>leader-epoch-checkpoint</c> against the batches of its log, and corrects them. Epochs increase along the log, so two neighbouring
/// batches confirm where an epoch starts, and a binary search finds the start if the entry is wrong or missing. The cost depends on the number of epochs, not
/// on the size of the log. For one load by one thread.
/// </summary>
/// <param name="segments">The segments of the log.</param>
/// <param name="start">The log start offset.</param>
internal sealed class EpochCheck(SegmentSet segments, long start)
{
    /// <summary>Twice the default of <c>index.interval.bytes</c>, so that one read usually reaches from an index entry to the wanted batch.</summary>
    private const int HeaderBuffer = 8192;

    /// <summary>Reads the epoch of a segment's last record below an offset. Returns -1 if the batches do not tell.</summary>
    /// <exception cref="IOException">The disk failed.</exception>
    public static int LastEpochBelow(LogSegment segment, long offset) =>
        TryRead(segment, offset, out Neighbours around) && (around.At?.BaseOffset < offset ? around.At : around.Before) is { } last
            ? last.LeaderEpoch
            : LeaderEpochCache.UndefinedEpoch;

    /// <summary>
    /// Returns the entries that fit the batches. Works backwards from <paramref name="end"/>, and keeps the claimed entries wherever batches prove nothing: for
    /// epochs that compaction has emptied, and from the first batch that is unreadable, has no epoch or breaks the order of epochs. No entry spans a message of
    /// format 0 or 1.
    /// </summary>
    /// <exception cref="IOException">The disk failed.</exception>
    public List<EpochEntry> Correct(IReadOnlyList<EpochEntry> claimed, long end)
    {
        var found = new List<EpochEntry>(claimed.Count);
        var later = new EpochEntry(int.MaxValue, end);
        int next = claimed.Count - 1;
        Neighbours around = Around(end);
        while (around.Before is { LeaderEpoch: >= 0 } last && last.LeaderEpoch < later.Epoch)
        {
            KeepClaimed(aboveEpoch: last.LeaderEpoch, aboveOffset: last.LastOffset);
            long from = next >= 0 && claimed[next].Epoch == last.LeaderEpoch ? claimed[next].StartOffset : start;
            around = Around(from);
            if (!Starts(last.LeaderEpoch, from, around))
            {
                from = Search(last);
                around = Around(from);
                if (!Starts(last.LeaderEpoch, from, around))
                {
                    break;
                }
            }

            found.Add(later = new EpochEntry(last.LeaderEpoch, from));
        }

        KeepClaimed(aboveEpoch: LeaderEpochCache.UndefinedEpoch, aboveOffset: around.Before is { IsLegacy: true } old ? old.LastOffset : start - 1);
        found.Reverse();
        return found;

        void KeepClaimed(int aboveEpoch, long aboveOffset)
        {
            for (; next >= 0 && claimed[next].Epoch > aboveEpoch; next--)
            {
                EpochEntry entry = claimed[next];
                if (entry.Epoch < later.Epoch && entry.StartOffset < later.StartOffset && entry.StartOffset > aboveOffset)
                {
                    found.Add(later = entry);
                }
            }
        }
    }

    /// <summary>An epoch may start in a gap that compaction left. Only the start of the log may be inside a batch.</summary>
    private bool Starts(int epoch, long offset, in Neighbours around) =>
        offset >= start && around.At is { } at && at.LeaderEpoch == epoch && (at.BaseOffset >= offset || offset == start) && around.Before?.LeaderEpoch != epoch;

    /// <summary>Returns the first offset of the epoch of a batch. Unreadable bytes count as an earlier epoch, so the result has to be confirmed.</summary>
    private long Search(in BatchFrame last)
    {
        long low = start;
        long high = Math.Max(last.BaseOffset, start);
        long first = high;
        while (low < high)
        {
            long middle = low + ((high - low) / 2);
            BatchFrame? at = Around(middle).At;
            if (at?.LeaderEpoch == last.LeaderEpoch)
            {
                first = Math.Max(at.Value.BaseOffset, start);
                high = middle;
            }
            else
            {
                low = (at?.LastOffset ?? middle) + 1;
            }
        }

        return first;
    }

    private Neighbours Around(long offset)
    {
        int floor = Math.Max(segments.Floor(offset), 0);
        bool isReadable = TryRead(segments[floor], offset, out Neighbours found);
        for (int i = floor + 1; isReadable && found.At is null && i < segments.Count; i++)
        {
            isReadable = TryRead(segments[i], offset, out Neighbours after);
            found = found with { At = after.At };
        }

        for (int i = floor - 1; isReadable && found.Before is null && offset > start && i >= 0; i--)
        {
            isReadable = TryRead(segments[i], offset, out Neighbours before);
            found = found with { Before = before.Before };
        }

        return !isReadable ? default : found.Before?.LastOffset < start ? found with { Before = null } : found;
    }

    /// <summary>Finds the neighbours of an offset within one segment. Returns false if it meets bytes that are not a batch.</summary>
    private static bool TryRead(LogSegment segment, long offset, out Neighbours found)
    {
        found = default;
        if (segment.Size == 0)
        {
            return true;
        }

        int position = offset <= segment.BaseOffset ? 0 : segment.OffsetIndex.Lookup(offset - 1).Position;
        if (position < 0 || position >= segment.Size)
        {
            return false;
        }

        Span<byte> buffer = stackalloc byte[HeaderBuffer];
        using SegmentFile.Use log = segment.Log.Open();
        var reader = new BatchFrameReader(log.File, position, segment.Size, buffer);
        while (reader.MoveNext())
        {
            if (reader.Current.LastOffset >= offset)
            {
                found = found with { At = reader.Current };

                // A damaged index may have led past the batch before.
                return position == 0 || found.Before is not null;
            }

            found = found with { Before = reader.Current };
        }

        return reader.NextPosition == segment.Size;
    }

    /// <summary>The last batch that ends below an offset, and the first one that does not. Null if the log has none, or if it cannot be read there.</summary>
    private readonly record struct Neighbours(BatchFrame? Before, BatchFrame? At);
}
