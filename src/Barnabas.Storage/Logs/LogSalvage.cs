using Barnabas.Protocol.Errors;
using Barnabas.Storage.Context;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Loading;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Logs;

/// <summary>
/// Copies the end of a follower's log to a stray, in the background, before it is cut off. The copy is synced and
/// reported first, so a crash can at worst repeat it. Thread-safe.
/// </summary>
internal sealed class LogSalvage(LogState state)
{
    private volatile Tail? _kept;
    private volatile Tail? _waived;

    /// <summary>The waiver of <see cref="KeepDeleted"/>, which excuses no other copy.</summary>
    private volatile Tail? _waivedAsDeleted;
    private volatile Tail? _withoutSpace;
    private volatile bool _isCopying;

    private enum Need
    {
        /// <summary>The copy waits for room, unless the records have expired.</summary>
        Required,

        /// <summary>Another replica has the records.</summary>
        Redundant,

        /// <summary>The leader has deleted these offsets, possibly to make room.</summary>
        Deleted,
    }

    /// <summary>
    /// Returns None if the records from an offset on have a copy. Otherwise it begins one, and returns
    /// ReplicaNotAvailable: the caller has to ask again. If the disk has no room, an optional copy is left out, as is one
    /// of expired records.
    /// </summary>
    public ErrorCode Keep(long offset, int leaderEpoch, SalvageReason reason, bool isOptional = false) =>
        Keep(offset, leaderEpoch, reason, isOptional ? Need.Redundant : Need.Required);

    /// <summary>
    /// The same for a whole log, if an unclean leader has deleted its own records below an offset. If the records have
    /// expired, or the disk has no room, a warning takes the place of the copy.
    /// </summary>
    public ErrorCode KeepDeleted(long leaderStart, int leaderEpoch) => Keep(offset: 0, leaderEpoch, SalvageReason.Unclean, Need.Deleted, leaderStart);

    private ErrorCode Keep(long offset, int leaderEpoch, SalvageReason reason, Need need, long waivableEnd = long.MaxValue)
    {
        Tail tail;
        lock (state.AppendLock)
        {
            if (state.Role != new LogRole(IsLeader: false, leaderEpoch))
            {
                return ErrorCode.NotLeaderOrFollower;
            }

            tail = new Tail(Math.Max(offset, state.LocalStart), state.LogEndOffset, state.Truncations, leaderEpoch, need)
            {
                WaivableEnd = Math.Min(waivableEnd, state.LogEndOffset),
            };
            if (tail.From >= tail.End || Covers(_kept, tail) || IsWaived(tail))
            {
                return ErrorCode.None;
            }

            if (_isCopying)
            {
                return ErrorCode.ReplicaNotAvailable;
            }

            _isCopying = true;
        }

        state.InBackground("Setting records aside", () => Run(tail, reason));
        return _kept == tail ? ErrorCode.None : ErrorCode.ReplicaNotAvailable;
    }

    private bool IsWaived(Tail tail) => (tail.Need == Need.Deleted ? _waivedAsDeleted : _waived) is { } waived
        && waived.LeaderEpoch == tail.LeaderEpoch
        && Covers(waived, tail);

    private bool Covers(Tail? done, Tail tail) => done is not null && done.From <= tail.From && IsCurrent(done);

    private bool IsCurrent(Tail tail) => state.Truncations == tail.Truncations && state.LogEndOffset == tail.End;

    private bool IsWanted(Tail tail) => IsCurrent(tail) && !state.IsClosed;

    /// <summary>The sync lock keeps the files from being trimmed or moved, and makes a stop wait until the copy has given up.</summary>
    private void Run(Tail tail, SalvageReason reason)
    {
        try
        {
            lock (state.SyncLock)
            {
                state.Guarded(() => CopyIfThereIsRoom(tail, reason));
            }
        }
        finally
        {
            _isCopying = false;
        }
    }

    private void CopyIfThereIsRoom(Tail tail, SalvageReason reason)
    {
        if (!IsWanted(tail) || PartsOf(tail) is not { } parts)
        {
            return;
        }

        long bytes = parts.Sum(static part => (long)part.Segment.Size - part.Position);
        if (tail.Need == Need.Deleted && HasExpired(tail))
        {
            Waive(tail, reason, hasExpired: true);
        }
        else if (state.Home is not { } home)
        {
            Copy(tail, parts, reason);
        }
        else if (!home.Room.TryWrite(bytes, CopyAndAnnounceCut) && home.Room.LacksRoomFor(bytes))
        {
            OnNoRoom(tail, reason, bytes);
        }

        void CopyAndAnnounceCut()
        {
            Copy(tail, parts, reason);
            state.Home!.Room.ExpectRoomWhile(() => AwaitsCut(tail));
        }
    }

    /// <summary>The lock keeps a cut from counting as done before its files are gone.</summary>
    private bool AwaitsCut(Tail tail)
    {
        lock (state.AppendLock)
        {
            return _kept == tail && IsWanted(tail) && state.Role == new LogRole(IsLeader: false, tail.LeaderEpoch);
        }
    }

    private void OnNoRoom(Tail tail, SalvageReason reason, long bytes)
    {
        bool hasExpired = HasExpired(tail);
        if (tail.Need != Need.Required || hasExpired)
        {
            Waive(tail, reason, hasExpired);
        }
        else if (_withoutSpace != tail)
        {
            _withoutSpace = tail;
            state.Context.Report(new LogEvent.NoSpaceToSalvage(state.TopicPartition, tail.From, bytes));
        }
    }

    private void Waive(Tail tail, SalvageReason reason, bool hasExpired)
    {
        if (reason is SalvageReason.Committed or SalvageReason.Unclean)
        {
            state.Context.Report(new LogEvent.NotSalvaged(state.TopicPartition, tail.From, tail.WaivableEnd, hasExpired));
        }

        if (tail.Need == Need.Deleted)
        {
            _waivedAsDeleted = tail;
        }
        else
        {
            _waived = tail;
        }
    }

    private bool HasExpired(Tail tail)
    {
        lock (state.AppendLock)
        {
            SegmentSet segments = state.Segments;
            var expired = SegmentRetention.Deletable(
                segments, state.Config, state.Context.Now, state.LogStartOffset, tail.End, tail.End, isFull: true);
            return expired.Count > segments.Floor(tail.End - 1);
        }
    }

    /// <summary>Returns null if retention or compaction has just removed the first segment.</summary>
    private Part[]? PartsOf(Tail tail)
    {
        SegmentSet segments = state.Segments;
        LogSegment[] affected = [.. segments.All[Math.Max(segments.Floor(tail.From), 0)..]];
        LogSegment first = affected[0];
        if (!first.Log.TryAcquire(out var file))
        {
            return null;
        }

        try
        {
            // If a damaged header ends the search, the copy begins at that header.
            first.TryFind(tail.From, file, first.Size, out SegmentPosition found);
            return [.. affected
                .Select(segment => new Part(segment, segment == first ? found.Position : 0))
                .Where(static part => part.Position < part.Segment.Size)];
        }
        finally
        {
            first.Log.Release();
        }
    }

    private void Copy(Tail tail, Part[] parts, SalvageReason reason)
    {
        var salvage = new Salvage(state.Context, state.TopicPartition, state.Directory, state.Syncer);
        try
        {
            if (parts.Length > 0)
            {
                salvage.Begin();
            }

            if (!parts.All(part => salvage.TryCopy(part.Segment, part.Position, () => IsWanted(tail))))
            {
                salvage.Discard();
                return;
            }

            salvage.Finish(reason);
            salvage.Sync();
        }
        catch (IOException failure) when (failure.IsTransient())
        {
            salvage.Discard();
            throw;
        }

        if (salvage.Directory is { } stray)
        {
            state.Context.Salvages.Add(reason);
            state.Context.Report(new LogEvent.Salvaged(state.TopicPartition, tail.From, tail.End, reason, stray));
        }

        _kept = tail;
    }

    /// <summary>The records from an offset to the end, in a log that has been truncated so many times.</summary>
    private sealed record Tail(long From, long End, int Truncations, int LeaderEpoch, Need Need)
    {
        /// <summary>A waiver gives up only the records below this offset.</summary>
        public long WaivableEnd { get; init; }
    }

    private readonly record struct Part(LogSegment Segment, int Position);
}
