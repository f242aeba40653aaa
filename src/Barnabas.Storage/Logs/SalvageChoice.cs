using Barnabas.Storage.Context;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Logs;

/// <summary>
/// Decides by the disk's room whether the end of a log is copied to a stray, is renamed into one, has to wait, or needs no
/// stray. Decides under the sync lock.
/// </summary>
internal sealed class SalvageChoice(LogState state)
{
    private volatile SalvageTail? _waived;

    /// <summary>The waiver of deleted offsets, which excuses no other copy.</summary>
    private volatile SalvageTail? _waivedAsDeleted;
    private volatile SalvageTail? _withoutSpace;

    /// <summary>Creates the stray. It gets the first segment by a rename, or a copy of that segment's end.</summary>
    public delegate void Preparation(SalvageTail tail, SalvageParts parts, bool renamesFirst);

    public bool IsWaived(SalvageTail tail) => (tail.IsDeleted ? _waivedAsDeleted : _waived)?.Covers(tail, state) == true;

    /// <summary>A rename needs no room. But the replica fetches those offsets again, and would then need room for both.</summary>
    public void Decide(SalvageTail tail, Preparation prepare)
    {
        if (!tail.IsWantedIn(state) || SalvageParts.Of(state, tail.From, tail.End) is not { } parts)
        {
            return;
        }

        if (tail.IsDeleted && HasExpired(tail))
        {
            Waive(tail, hasExpired: true);
        }
        else if (state.Home?.Room is not { } room)
        {
            prepare(tail, parts, parts.IsFirstWhole(tail.From, tail.MayEmpty));
        }
        else if (!room.TryWrite(parts.Bytes, () => prepare(tail, parts, parts.IsFirstWhole(tail.From, tail.MayEmpty)))
            && room.LacksRoomFor(parts.Bytes))
        {
            OnLittleRoom(tail, room, prepare);
        }
    }

    private void OnLittleRoom(SalvageTail tail, DirectorySpace room, Preparation prepare)
    {
        bool hasExpired = HasExpired(tail);
        bool isNeededForRoom = tail.IsDeleted && (room.IsFull || !room.HasLastingRoom());
        if (hasExpired || isNeededForRoom || tail.SharedEnd >= tail.End)
        {
            Waive(tail, hasExpired);
        }
        else if (SalvageParts.Of(state, Math.Max(tail.From, tail.SharedEnd), tail.End) is { } parts
            && !TryPrepareWithLittleRoom(tail, parts, room, prepare)
            && _withoutSpace != tail)
        {
            _withoutSpace = tail;
            state.Context.Report(new LogEvent.NoSpaceToSalvage(state.TopicPartition, parts.From, parts.BytesOfFirst));
        }
    }

    private bool TryPrepareWithLittleRoom(SalvageTail tail, SalvageParts parts, DirectorySpace room, Preparation prepare)
    {
        bool isWhole = parts.IsFirstWhole(tail.From, tail.MayEmpty);
        if (!isWhole && room.TryWrite(parts.BytesOfFirst, () => prepare(tail, parts, renamesFirst: false)))
        {
            return true;
        }

        // A full disk takes no records either way. Unless the cut frees space, the records stay where retention can free them.
        bool freesSpace = tail.MayEmpty ? parts.Bytes < SegmentRetention.TotalSize(state.Segments) : parts.From > tail.From;
        if (!parts.IsFirstRemoved(tail.From, tail.MayEmpty) || (room.IsFull && !freesSpace))
        {
            return false;
        }

        try
        {
            room.WithReserve(() => prepare(tail, parts, renamesFirst: true));
            return true;
        }
        catch (IOException full) when (full.IsDiskFull())
        {
            // There is no reserve under a quota, or if another program has filled the disk at once.
            return false;
        }
    }

    private void Waive(SalvageTail tail, bool hasExpired)
    {
        if (tail.Reason is SalvageReason.Committed or SalvageReason.Unclean)
        {
            state.Context.Report(new LogEvent.NotSalvaged(state.TopicPartition, tail.From, tail.WaivableEnd, hasExpired));
        }

        if (tail.IsDeleted)
        {
            _waivedAsDeleted = tail;
        }
        else
        {
            _waived = tail;
        }
    }

    private bool HasExpired(SalvageTail tail)
    {
        lock (state.AppendLock)
        {
            SegmentSet segments = state.Segments;
            var expired = SegmentRetention.Deletable(
                segments, state.Arrivals.ForRetention, state.Config, state.Context.Now, state.LogStartOffset, tail.End, tail.End, isFull: true);
            return expired.Count > segments.Floor(tail.End - 1);
        }
    }
}
