using Barnabas.Storage.Checkpoints;

namespace Barnabas.Storage.Tiering.Catalog;

/// <summary>
/// The leader epochs of a replica, and its log end offset. Two logs with the same epoch at an offset have the same records
/// up to there, so the history tells which remote records belong to this replica. Immutable.
/// </summary>
internal readonly record struct EpochHistory(IReadOnlyList<EpochEntry> Epochs, long LogEnd)
{
    /// <summary>The first offset whose epoch is known.</summary>
    public long Start => Epochs.Count > 0 ? Epochs[0].StartOffset : LogEnd;

    /// <summary>
    /// Returns the offset below which a segment's records are this replica's. After an unclean election, that may be within
    /// the segment or at its start. Offsets below <see cref="Start"/> are not compared.
    /// </summary>
    public long AgreedEnd(RemoteSegment segment)
    {
        long agreed = Math.Max(segment.StartOffset, Start);
        for (int i = 0; i < segment.Epochs.Length; i++)
        {
            long from = Math.Max(segment.Epochs[i].StartOffset, agreed);
            long to = i + 1 < segment.Epochs.Length ? segment.Epochs[i + 1].StartOffset : segment.EndOffset + 1;
            if (from >= to)
            {
                continue;
            }

            (long start, long end) = RangeOf(segment.Epochs[i].Epoch);
            if (start > from || end <= from)
            {
                return agreed;
            }

            if (end < to)
            {
                return end;
            }

            agreed = to;
        }

        return Math.Min(agreed, segment.EndOffset + 1);
    }

    /// <summary>Returns the first offset whose record another log lacks, or the log end. Offsets before its start are not compared.</summary>
    public long DivergenceFrom(EpochHistory other)
    {
        foreach (EpochEntry entry in Epochs)
        {
            long from = Math.Max(entry.StartOffset, other.Start);
            long to = RangeOf(entry.Epoch).End;
            (long start, long end) = other.RangeOf(entry.Epoch);
            if (from < to && (start > from || end < to))
            {
                return start > from ? from : Math.Max(from, end);
            }
        }

        return LogEnd;
    }

    /// <summary>The offsets that were written in an epoch; an empty range for an unknown one.</summary>
    public (long Start, long End) RangeOf(int epoch)
    {
        int low = 0;
        int high = Epochs.Count - 1;
        while (low <= high)
        {
            int middle = (low + high) / 2;
            if (Epochs[middle].Epoch == epoch)
            {
                return (Epochs[middle].StartOffset, middle + 1 < Epochs.Count ? Epochs[middle + 1].StartOffset : LogEnd);
            }

            if (Epochs[middle].Epoch < epoch)
            {
                low = middle + 1;
            }
            else
            {
                high = middle - 1;
            }
        }

        return (0, 0);
    }
}
