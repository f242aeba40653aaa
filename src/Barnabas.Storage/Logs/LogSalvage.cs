using Barnabas.Protocol.Errors;
using Barnabas.Storage.Context;
using Barnabas.Storage.Segments;

namespace Barnabas.Storage.Logs;

/// <summary>
/// Prepares a stray for the end of a follower's log in the background, as <see cref="SalvageChoice"/> decides, and holds it
/// until the cut completes it: see <see cref="PreparedStray"/>. Thread-safe.
/// </summary>
internal sealed class LogSalvage(LogState state)
{
    private readonly SalvageChoice _choice = new(state);
    private volatile Kept? _kept;
    private volatile bool _isPreparing;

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
        Keep(new SalvageTail(offset, leaderEpoch, reason) { MayEmpty = mayEmpty });

    /// <summary>The same for damaged records. If room is short, those below <paramref name="sharedEnd"/> are left to the replica that has them.</summary>
    public ErrorCode KeepDamaged(long offset, int leaderEpoch, long sharedEnd) =>
        Keep(new SalvageTail(offset, leaderEpoch, SalvageReason.Damaged) { SharedEnd = sharedEnd });

    /// <summary>
    /// The same for a whole log, if an unclean leader has deleted its own records below an offset. If the records have
    /// expired, or the disk is nearly full, a warning takes the place of the stray.
    /// </summary>
    public ErrorCode KeepDeleted(long leaderStart, int leaderEpoch) =>
        Keep(new SalvageTail(From: 0, leaderEpoch, SalvageReason.Unclean) { IsDeleted = true, MayEmpty = true, WaivableEnd = leaderStart });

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

    private ErrorCode Keep(SalvageTail asked)
    {
        SalvageTail tail;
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
            if (tail.From >= tail.End || IsKept(tail) || _choice.IsWaived(tail))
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
    private void PassToNewLeader(SalvageTail tail)
    {
        if (_kept is { } kept && !state.IsMoving && !state.IsClosed
            && kept.Tail.LeaderEpoch != tail.LeaderEpoch
            && kept.HasAll
            && (kept.Stray.FirstMoved is null || kept.Tail with { LeaderEpoch = tail.LeaderEpoch } == tail))
        {
            _kept = kept with { Tail = kept.Tail with { LeaderEpoch = tail.LeaderEpoch } };
        }
    }

    private bool IsKept(SalvageTail tail) => _kept is { } kept
        && kept.Tail.Covers(tail, state)
        && kept.Fits(tail.From, tail.MayEmpty);

    /// <summary>The lock keeps a cut from counting as done before its files are gone.</summary>
    private bool AwaitsCut(PreparedStray stray)
    {
        lock (state.AppendLock)
        {
            return _kept is { } kept && kept.Stray == stray && kept.Tail.IsWantedIn(state)
                && state.Role == new LogRole(IsLeader: false, kept.Tail.LeaderEpoch);
        }
    }

    /// <summary>The sync lock keeps the files from being trimmed or moved, and makes a stop wait until the copy has given up.</summary>
    private void Run(SalvageTail tail)
    {
        try
        {
            lock (state.SyncLock)
            {
                state.Guarded(() => _choice.Decide(tail, Prepare));
            }
        }
        finally
        {
            _isPreparing = false;
        }
    }

    private void Prepare(SalvageTail tail, SalvageParts parts, bool renamesFirst)
    {
        if (parts.TryPrepare(tail.Reason, renamesFirst, () => tail.IsWantedIn(state)) is not { } stray)
        {
            return;
        }

        _kept = new Kept(tail, stray, HasAll: parts.From == tail.From);
        state.Home?.Room.ExpectRoomWhile(() => AwaitsCut(stray));
    }

    /// <param name="Tail">What was asked for.</param>
    /// <param name="Stray">Where it goes.</param>
    /// <param name="HasAll">False if some records were left to another replica, which counts only under the present leader.</param>
    private sealed record Kept(SalvageTail Tail, PreparedStray Stray, bool HasAll)
    {
        /// <summary>Whether a change removes all the segments that the stray has to get.</summary>
        public bool Fits(long offset, bool isEmptied) => isEmptied || !(Stray.FirstMoved < offset);
    }
}
