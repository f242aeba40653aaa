using System.Collections.Immutable;

namespace Barnabas.Storage.Tiering.Catalog;

/// <summary>
/// The remote segments of a partition. Replicas roll at different offsets, so segments overlap, and after an unclean election
/// some hold records that the log no longer has. So every search takes the replica's <see cref="EpochHistory"/>. Immutable.
/// </summary>
internal sealed record RemoteLog
{
    private static readonly ImmutableSortedSet<RemoteSegment> None =
        ImmutableSortedSet.Create<RemoteSegment>(Comparer<RemoteSegment>.Create(static (left, right) =>
            left.EndOffset != right.EndOffset ? left.EndOffset.CompareTo(right.EndOffset) : left.Id.CompareTo(right.Id)));

    public static RemoteLog Empty { get; } = new();

    /// <summary>The segments that can be read, by their end offsets.</summary>
    public ImmutableSortedSet<RemoteSegment> Finished { get; private init; } = None;

    /// <summary>The segments whose upload or deletion has started and not finished.</summary>
    public ImmutableSortedSet<RemoteSegment> Unfinished { get; private init; } = None;

    /// <summary>The bytes of <see cref="Finished"/>.</summary>
    public long Size { get; private init; }

    public bool IsEmpty => Finished.IsEmpty && Unfinished.IsEmpty;

    /// <summary>Those of <see cref="Finished"/> that are outdated.</summary>
    public ImmutableSortedSet<RemoteSegment> Outdated { get; private init; } = None;

    /// <summary>A segment that needs a <see cref="CatalogMark"/> before the log is compacted, or null.</summary>
    public RemoteSegment? Unmarked =>
        (Finished.Count > Outdated.Count ? Finished : Unfinished).FirstOrDefault(static segment => !segment.IsOutdated);

    /// <summary>The latest leader epoch whose records have been deleted, or -1.</summary>
    public int LastDeletedEpoch => Deleted.Keys.DefaultIfEmpty(-1).Max();

    /// <summary>For each leader epoch, the end of its records that could be read and have been deleted.</summary>
    private ImmutableDictionary<int, long> Deleted { get; init; } = ImmutableDictionary<int, long>.Empty;

    /// <summary>No segment has more offsets. This ends a search among segments that overlap.</summary>
    private long MaxSpan { get; init; }

    /// <summary>Returns the log after a segment has changed from <paramref name="before"/>, which is null for a new one.</summary>
    public RemoteLog With(RemoteSegment? before, RemoteSegment after)
    {
        RemoteLog log = before is null ? this : Without(before);
        if (before is { State: RemoteSegmentState.CopyFinished } && after.State > before.State && !IsRenewed(before))
        {
            log = log with { Deleted = DeletedWith(before) };
        }

        return after.State switch
        {
            RemoteSegmentState.DeleteFinished => log,
            RemoteSegmentState.CopyFinished => log with
            {
                Finished = log.Finished.Add(after),
                Outdated = after.IsOutdated ? log.Outdated.Add(after) : log.Outdated,
                Size = log.Size + after.SizeInBytes,
                MaxSpan = Math.Max(MaxSpan, after.EndOffset - after.StartOffset),
            },
            _ => log with { Unfinished = log.Unfinished.Add(after) },
        };
    }

    /// <summary>Returns a segment with the history's record at an offset, an exact one if there is any. Null if there is none.</summary>
    public RemoteRange? Find(long offset, EpochHistory history)
    {
        RemoteRange? part = null;
        foreach (RemoteSegment segment in Containing(offset))
        {
            var range = new RemoteRange(segment, history.AgreedEnd(segment));
            if (range.End <= history.Start)
            {
                // No epoch was compared. One that agrees also vouches for the offsets before the first known epoch, as in a log that was compacted.
                continue;
            }

            if (range.IsExact)
            {
                return range;
            }

            if (range.End > (part?.End ?? offset))
            {
                part = range;
            }
        }

        return part;
    }

    /// <summary>Returns the segments with the history's records from an offset on, up to the first gap.</summary>
    public IEnumerable<RemoteRange> From(long offset, EpochHistory history)
    {
        while (Find(offset, history) is { } range)
        {
            yield return range;
            offset = range.End;
        }
    }

    /// <summary>Returns the first offset, from <paramref name="offset"/> on, that is in no exact segment of the history.</summary>
    public long UploadedEnd(long offset, EpochHistory history)
    {
        while (Find(offset, history) is { IsExact: true } range)
        {
            offset = range.End;
        }

        return offset;
    }

    /// <summary>
    /// Like <see cref="UploadedEnd"/>, but passes a segment that is not exact once an exact one follows it. The leader
    /// may no longer have those records, and would then never upload them again.
    /// </summary>
    public long CoveredEnd(long offset, EpochHistory history) =>
        From(offset, history).Where(static range => range.IsExact).Select(static range => range.End).LastOrDefault(offset);

    /// <summary>Returns the last offset in an exact segment of the history, or -1 if there is none.</summary>
    public long HighestOffset(EpochHistory history)
    {
        foreach (RemoteSegment segment in Finished.Reverse())
        {
            if (segment.EndOffset < history.Start)
            {
                break;
            }

            if (new RemoteRange(segment, history.AgreedEnd(segment)).IsExact)
            {
                return segment.EndOffset;
            }
        }

        return -1;
    }

    /// <summary>Returns the end of the history's records that some leader has deleted from the store, or 0.</summary>
    public long DeletedEnd(EpochHistory history)
    {
        long deleted = 0;
        foreach ((int epoch, long end) in Deleted)
        {
            (long epochStart, long epochEnd) = history.RangeOf(epoch);
            if (epochStart < end)
            {
                // After an unclean election, the epoch may end earlier in this history.
                deleted = Math.Max(deleted, Math.Min(end, epochEnd));
            }
        }

        return deleted;
    }

    /// <summary>The bytes of the finished segments below an offset. A segment that contains it counts in proportion.</summary>
    public long SizeBelow(long offset)
    {
        long size = Size;
        for (int i = FirstEndingAtOrAfter(offset); i < Finished.Count; i++)
        {
            RemoteSegment segment = Finished[i];
            double above = (double)(segment.EndOffset + 1 - offset) / (segment.EndOffset + 1 - segment.StartOffset);
            size -= (long)(segment.SizeInBytes * Math.Min(above, 1));
        }

        return size;
    }

    /// <summary>Returns the finished segments of any history that have an offset.</summary>
    public IEnumerable<RemoteSegment> Containing(long offset)
    {
        for (int i = FirstEndingAtOrAfter(offset); i < Finished.Count; i++)
        {
            RemoteSegment segment = Finished[i];
            if (segment.EndOffset - MaxSpan > offset)
            {
                yield break;
            }

            if (segment.StartOffset <= offset)
            {
                yield return segment;
            }
        }
    }

    /// <summary>Returns the first offset, from <paramref name="offset"/> on, that a segment of the history has. Null if there is none.</summary>
    public long? NextAvailable(long offset, EpochHistory history)
    {
        offset = Math.Max(offset, history.Start);
        long? next = null;
        for (int i = FirstEndingAtOrAfter(offset); i < Finished.Count && !(Finished[i].EndOffset - MaxSpan >= next); i++)
        {
            long first = Math.Max(Finished[i].StartOffset, offset);
            if (history.AgreedEnd(Finished[i]) > first)
            {
                next = Math.Min(first, next ?? first);
            }
        }

        return next;
    }

    /// <summary>Deleting such a segment says nothing about the log start.</summary>
    private bool IsRenewed(RemoteSegment segment) =>
        segment.IsOutdated && Containing(segment.EndOffset).Any(static other => !other.IsOutdated);

    private ImmutableDictionary<int, long> DeletedWith(RemoteSegment segment)
    {
        ImmutableDictionary<int, long> deleted = Deleted;
        for (int i = 0; i < segment.Epochs.Length; i++)
        {
            int epoch = segment.Epochs[i].Epoch;
            long end = i + 1 < segment.Epochs.Length ? segment.Epochs[i + 1].StartOffset : segment.EndOffset + 1;
            deleted = deleted.SetItem(epoch, Math.Max(end, deleted.GetValueOrDefault(epoch)));
        }

        return deleted;
    }

    private int FirstEndingAtOrAfter(long offset)
    {
        // No id sorts before the empty one.
        int index = Finished.IsEmpty ? 0 : Finished.IndexOf(Finished.Min! with { EndOffset = offset, Id = Guid.Empty });
        return index < 0 ? ~index : index;
    }

    private RemoteLog Without(RemoteSegment segment) => segment.State == RemoteSegmentState.CopyFinished
        ? this with { Finished = Finished.Remove(segment), Outdated = Outdated.Remove(segment), Size = Size - segment.SizeInBytes }
        : this with { Unfinished = Unfinished.Remove(segment) };
}
