using Barnabas.Protocol.Errors;
using Barnabas.Storage.Context;
using Barnabas.Storage.Directories;
using Barnabas.Storage.Disk;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Logs;

/// <summary>
/// Decides whether the end of a follower's log goes to a stray, and prepares that stray in the background. The cut then
/// completes the stray: see <see cref="PreparedStray"/>. Thread-safe.
/// </summary>
internal sealed class LogSalvage(LogState state)
{
    private volatile Kept? _kept;
    private volatile Tail? _waived;

    /// <summary>The waiver of <see cref="KeepDeleted"/>, which excuses no other copy.</summary>
    private volatile Tail? _waivedAsDeleted;
    private volatile Tail? _withoutSpace;
    private volatile bool _isPreparing;

    private enum Need
    {
        /// <summary>Only expired records, and those that another replica has, may be left out for lack of room.</summary>
        Required,

        /// <summary>The leader has deleted these offsets, possibly to make room.</summary>
        Deleted,
    }

    /// <summary>Whether a stray counts on the segments of this log, so that no copy of the log may take its place.</summary>
    public bool AwaitsSegments => _kept is { Stray.FirstMoved: not null } kept && AwaitsCut(kept.Stray);

    /// <summary>
    /// Returns None if a cut at an offset will leave the later records in a stray. Otherwise it begins to prepare that, and
    /// returns ReplicaNotAvailable: the caller has to ask again.
    /// </summary>
    /// <param name="offset">Where the log will be cut.</param>
    /// <param name="leaderEpoch">The epoch that the log must be following.</param>
    /// <param name="reason">Why the records may be needed.</param>
    /// <param name="mayEmpty">Whether the caller can give up the earlier records too. See <see cref="MustEmpty"/>.</param>
    public ErrorCode Keep(long offset, int leaderEpoch, SalvageReason reason, bool mayEmpty = false) =>
        Keep(new Tail(offset, leaderEpoch, reason, Need.Required) { MayEmpty = mayEmpty });

    /// <summary>The same for damaged records. If room is short, those below <paramref name="sharedEnd"/> are left to the replica that has them.</summary>
    public ErrorCode KeepDamaged(long offset, int leaderEpoch, long sharedEnd) =>
        Keep(new Tail(offset, leaderEpoch, SalvageReason.Damaged, Need.Required) { SharedEnd = sharedEnd });

    /// <summary>
    /// The same for a whole log, if an unclean leader has deleted its own records below an offset. If the records have
    /// expired, or the disk is nearly full, a warning takes the place of the stray.
    /// </summary>
    public ErrorCode KeepDeleted(long leaderStart, int leaderEpoch) =>
        Keep(new Tail(From: 0, leaderEpoch, SalvageReason.Unclean, Need.Deleted) { MayEmpty = true, WaivableEnd = leaderStart });

    /// <summary>Whether the stray takes a segment that a cut at an offset would leave in the log.</summary>
    public bool MustEmpty(long offset) => _kept is { } kept && AwaitsCut(kept.Stray) && kept.Stray.FirstMoved < offset;

    /// <summary>Returns false if a cut may still put records into a stray. Otherwise no cut ever will.</summary>
    public bool TryAbandon(string stray)
    {
        lock (state.AppendLock)
        {
            // Read this first: a preparation publishes its stray without the lock, before it ends.
            bool isPreparing = _isPreparing;
            bool isPrepared = _kept is { Stray.FirstMoved: not null } kept && kept.Stray.Directory == stray;
            if (isPreparing || (isPrepared && AwaitsSegments))
            {
                return false;
            }

            if (isPrepared)
            {
                _kept = null;
            }

            return true;
        }
    }

    /// <summary>Called under the append lock before a cut. Returns false if the stray has to be prepared again.</summary>
    public bool AllowsCut()
    {
        if (AwaitsSegments && !_kept!.Stray.IsFeasible)
        {
            _kept = null;
            return false;
        }

        return true;
    }

    /// <summary>Called under the append lock. Runs the announcement of a cut or a reset once the stray has its segments.</summary>
    public void Complete(LogNote change, Action announce)
    {
        if (AwaitsSegments && _kept!.Fits(change.Offset, isEmptied: change.Kind == NoteKind.Reset))
        {
            _kept.Stray.MoveBefore(announce);
        }
        else
        {
            announce();
        }
    }

    private ErrorCode Keep(Tail asked)
    {
        Tail tail;
        lock (state.AppendLock)
        {
            if (state.Role != new LogRole(IsLeader: false, asked.LeaderEpoch))
            {
                return ErrorCode.NotLeaderOrFollower;
            }

            tail = asked with
            {
                From = Math.Max(asked.From, state.LocalStart),
                End = state.LogEndOffset,
                Truncations = state.Truncations,
                WaivableEnd = Math.Min(asked.WaivableEnd, state.LogEndOffset),
                MayEmpty = asked.MayEmpty || LogTruncation.Empties(state, asked.From),
            };
            PassToNewLeader(tail);
            if (tail.From >= tail.End || IsKept(tail) || IsWaived(tail))
            {
                return ErrorCode.None;
            }

            if (_isPreparing)
            {
                return ErrorCode.ReplicaNotAvailable;
            }

            _isPreparing = true;
            if (_kept is { Stray.IsReported: false })
            {
                // That stray does not fit, and may take the room that the next one needs.
                _kept = null;
            }
        }

        state.InBackground("Setting records aside", () => Run(tail));
        return _kept?.Tail == tail ? ErrorCode.None : ErrorCode.ReplicaNotAvailable;
    }

    /// <summary>A second copy of the same records might not fit. A log that is being moved may be replaced before its cut.</summary>
    private void PassToNewLeader(Tail tail)
    {
        if (_kept is { } kept && !state.IsMoving && !state.IsClosed
            && kept.Tail.LeaderEpoch != tail.LeaderEpoch
            && kept.HasAll
            && (kept.Stray.FirstMoved is null || kept.Tail with { LeaderEpoch = tail.LeaderEpoch } == tail))
        {
            _kept = kept with { Tail = kept.Tail with { LeaderEpoch = tail.LeaderEpoch } };
        }
    }

    private bool IsKept(Tail tail) => _kept is { } kept
        && Covers(kept.Tail, tail)
        && kept.Tail.LeaderEpoch == tail.LeaderEpoch
        && kept.Fits(tail.From, tail.MayEmpty);

    private bool IsWaived(Tail tail) => (tail.Need == Need.Deleted ? _waivedAsDeleted : _waived) is { } waived
        && waived.LeaderEpoch == tail.LeaderEpoch
        && Covers(waived, tail);

    private bool Covers(Tail done, Tail tail) => done.From <= tail.From && IsCurrent(done);

    private bool IsCurrent(Tail tail) => state.Truncations == tail.Truncations && state.LogEndOffset == tail.End;

    /// <summary>Retention may have deleted all records meanwhile.</summary>
    private bool IsWanted(Tail tail) => IsCurrent(tail) && !state.IsClosed && state.LogStartOffset < tail.End;

    /// <summary>The lock keeps a cut from counting as done before its files are gone.</summary>
    private bool AwaitsCut(PreparedStray stray)
    {
        lock (state.AppendLock)
        {
            return _kept is { } kept && kept.Stray == stray && IsWanted(kept.Tail)
                && state.Role == new LogRole(IsLeader: false, kept.Tail.LeaderEpoch);
        }
    }

    /// <summary>The sync lock keeps the files from being trimmed or moved, and makes a stop wait until the copy has given up.</summary>
    private void Run(Tail tail)
    {
        try
        {
            lock (state.SyncLock)
            {
                state.Guarded(() => Decide(tail));
            }
        }
        finally
        {
            _isPreparing = false;
        }
    }

    /// <summary>A rename needs no room. But the replica fetches those offsets again, and would then need room for both.</summary>
    private void Decide(Tail tail)
    {
        if (!IsWanted(tail) || SalvageParts.Of(state, tail.From, tail.End) is not { } parts)
        {
            return;
        }

        if (tail.Need == Need.Deleted && HasExpired(tail))
        {
            Waive(tail, hasExpired: true);
        }
        else if (state.Home?.Room is not { } room)
        {
            Prepare(tail, parts, parts.IsFirstWhole(tail.From, tail.MayEmpty));
        }
        else if (!room.TryWrite(parts.Bytes, () => Prepare(tail, parts, parts.IsFirstWhole(tail.From, tail.MayEmpty)))
            && room.LacksRoomFor(parts.Bytes))
        {
            OnLittleRoom(tail, room);
        }
    }

    private void OnLittleRoom(Tail tail, DirectorySpace room)
    {
        bool hasExpired = HasExpired(tail);
        bool isNeededForRoom = tail.Need == Need.Deleted && (room.IsFull || !room.HasLastingRoom());
        if (hasExpired || isNeededForRoom || tail.SharedEnd >= tail.End)
        {
            Waive(tail, hasExpired);
        }
        else if (SalvageParts.Of(state, Math.Max(tail.From, tail.SharedEnd), tail.End) is { } parts
            && !TryPrepareWithLittleRoom(tail, parts, room)
            && _withoutSpace != tail)
        {
            _withoutSpace = tail;
            state.Context.Report(new LogEvent.NoSpaceToSalvage(state.TopicPartition, parts.From, parts.BytesOfFirst));
        }
    }

    private bool TryPrepareWithLittleRoom(Tail tail, SalvageParts parts, DirectorySpace room)
    {
        bool isWhole = parts.IsFirstWhole(tail.From, tail.MayEmpty);
        if (!isWhole && room.TryWrite(parts.BytesOfFirst, () => Prepare(tail, parts, renamesFirst: false)))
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
            room.WithReserve(() => Prepare(tail, parts, renamesFirst: true));
            return true;
        }
        catch (IOException full) when (full.IsDiskFull())
        {
            // There is no reserve under a quota, or if another program has filled the disk at once.
            return false;
        }
    }

    private void Prepare(Tail tail, SalvageParts parts, bool renamesFirst)
    {
        if (parts.TryPrepare(tail.Reason, renamesFirst, () => IsWanted(tail)) is not { } stray)
        {
            return;
        }

        _kept = new Kept(tail, stray, HasAll: parts.From == tail.From);
        state.Home?.Room.ExpectRoomWhile(() => AwaitsCut(stray));
    }

    private void Waive(Tail tail, bool hasExpired)
    {
        if (tail.Reason is SalvageReason.Committed or SalvageReason.Unclean)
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

    /// <summary>The records from an offset to the end, in a log that has been truncated so many times.</summary>
    private sealed record Tail(long From, int LeaderEpoch, SalvageReason Reason, Need Need)
    {
        public long End { get; init; }

        public int Truncations { get; init; }

        public bool MayEmpty { get; init; }

        /// <summary>Another replica has the records below this offset.</summary>
        public long SharedEnd { get; init; }

        /// <summary>A waiver gives up only the records below this offset.</summary>
        public long WaivableEnd { get; init; } = long.MaxValue;
    }

    /// <param name="Tail">What was asked for.</param>
    /// <param name="Stray">Where it goes.</param>
    /// <param name="HasAll">False if some records were left to another replica, which counts only under the present leader.</param>
    private sealed record Kept(Tail Tail, PreparedStray Stray, bool HasAll)
    {
        /// <summary>Whether a change removes all the segments that the stray has to get.</summary>
        public bool Fits(long offset, bool isEmptied) => isEmptied || !(Stray.FirstMoved < offset);
    }
}
