namespace Barnabas.Storage.Tests.CrashStates;

/// <summary>What a broker does to a log, or what happens to the broker.</summary>
internal enum Operation
{
    /// <summary>A leader appends a batch of an idempotent producer, and commits it.</summary>
    Append,

    /// <summary>A follower appends a batch of a new epoch, without committing it. In a compacted log it follows a gap.</summary>
    Follow,

    /// <summary>Opens a transaction, or aborts the open one.</summary>
    Transact,
    Roll,

    /// <summary>Two operations in one, so that a short sequence can have several segments.</summary>
    FollowAndRoll,
    Flush,

    /// <summary><see cref="Append"/>, and the flush that a producer waits for. That may be a round of the journal.</summary>
    Acknowledge,

    /// <summary><see cref="Follow"/>, and the flush that a fetcher waits for.</summary>
    Confirm,

    /// <summary>Like <see cref="Confirm"/>, but the flush stays queued until a later operation runs it.</summary>
    BeginConfirm,

    /// <summary>Like <see cref="Confirm"/>, and while its round waits for the disk, the round of another batch overtakes it.</summary>
    ConfirmOverlapping,

    /// <summary>Like <see cref="Confirm"/>, and while its round waits for the disk, <see cref="ReplaceLast"/> happens.</summary>
    ReplaceInRound,

    /// <summary>The journal's records are erased, as at their age limit.</summary>
    EraseJournal,

    /// <summary>Enough operations for a log that has just been loaded, cut or moved to have records only in the journal.</summary>
    UseJournal,

    /// <summary><see cref="CutLast"/>, <see cref="Follow"/> and <see cref="Flush"/>: other bytes take the place of the last batch.</summary>
    ReplaceLast,

    /// <summary>The same after a start over at the base offset of the active segment, so that a new segment gets its name.</summary>
    ReplaceSegment,

    /// <summary>Advances the resume point to the end of the log.</summary>
    SavePoint,

    /// <summary>The background check of the records that a recovery has skipped.</summary>
    CheckSkipped,

    /// <summary>Removes the last batch.</summary>
    CutLast,

    /// <summary>Removes all batches but the first.</summary>
    CutToFirst,
    StartOverAhead,
    StartOverBehind,

    /// <summary>Like <see cref="CutLast"/>, but as a fetcher does it: the syncs are left to the background.</summary>
    BeginCut,

    BeginStartOverAhead,

    BeginStartOverBehind,

    /// <summary>Like <see cref="BeginCut"/>, but the batch goes to a stray.</summary>
    SetLastAside,

    /// <summary>All batches but the first go to a stray.</summary>
    SetRestAside,
    SetAllAside,

    /// <summary>The same as <see cref="SetRestAside"/> on a full disk, while the first batch is deleted.</summary>
    EmptyIntoStray,

    /// <summary>Frees the deleted records that <see cref="EmptyIntoStray"/> has left in its stray.</summary>
    TrimStrays,

    /// <summary>Moves the start into the last batch.</summary>
    DeleteRecords,

    /// <summary>Retention deletes the first segment.</summary>
    ExpireFirst,
    ExpireAll,

    /// <summary>All closed segments are uploaded, and local retention deletes them.</summary>
    ExpireLocally,

    /// <summary>A follower continues after a remote segment of its leader, which ends within a transaction.</summary>
    SkipRemote,

    BeginSkipRemote,
    Compact,
    Checkpoint,

    /// <summary>The work that nobody waits for: flushes of closed segments and delayed deletions.</summary>
    Background,

    /// <summary>Deletes the topic and creates another of its name.</summary>
    Recreate,

    /// <summary>Copies the log to the other directory, without finishing the move.</summary>
    Copy,
    Move,
    CancelMove,

    /// <summary>A clean stop, and a start.</summary>
    Restart,

    /// <summary>The process is killed, and starts again with the page cache intact.</summary>
    Kill,

    /// <summary>A start after a power cut that has left only what was synced.</summary>
    LoseUnsynced,

    /// <summary>A start after a power cut that has left all names, but no unsynced bytes.</summary>
    LoseBytes,

    /// <summary>A start after a power cut that has left all names and lengths, with zeros for the unsynced bytes.</summary>
    LosePages,

    /// <summary>Like <see cref="LoseBytes"/>, and the checkpoints of the log directories are gone too.</summary>
    LoseCheckpoints,
}
