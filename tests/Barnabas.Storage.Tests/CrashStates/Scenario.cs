using Barnabas.Storage.Configuration;
using static Barnabas.Storage.Tests.CrashStates.Operation;

namespace Barnabas.Storage.Tests.CrashStates;

/// <summary>Where a search begins, and what it may do.</summary>
/// <param name="Name">For reports.</param>
/// <param name="Setup">The operations that build the first log.</param>
/// <param name="Operations">The operations that sequences are made of.</param>
internal sealed record Scenario(string Name, Operation[] Setup, Operation[] Operations)
{
    private static readonly LogConfig Deleting = new() { IndexIntervalBytes = 1, RetentionMs = -1, FileDeleteDelayMs = 0, MinCleanableDirtyRatio = 0 };

    private static readonly LogConfig Tiered = Deleting with { Tiering = new TieringConfig() };

    private static readonly Operation[] OfOneDirectory =
    [
        .. Enum.GetValues<Operation>()
            .Except([Compact, Copy, Move, CancelMove, BeginCut, BeginStartOverAhead, BeginStartOverBehind, ExpireLocally, SkipRemote, BeginSkipRemote])
            .Except([CheckSkipped, SetLastAside, SetRestAside, SetAllAside, EmptyIntoStray, TrimStrays])
            .Except([Acknowledge, Confirm, BeginConfirm, UseJournal, ReplaceLast, ReplaceSegment])
            .Except([ConfirmOverlapping, ReplaceInRound, EraseJournal]),
    ];

    public static Scenario[] All { get; } =
    [
        new("new", [], [Append, FollowAndRoll, Flush, CutLast, StartOverAhead, DeleteRecords, ExpireAll, Checkpoint, Background, Recreate, Restart, Kill, LosePages]),
        new("unflushed", [Transact, Flush, Checkpoint, FollowAndRoll], OfOneDirectory),
        new("flushed", [Append, Transact, Roll, Follow, Transact, Roll, Append, Flush, Background, Checkpoint], OfOneDirectory),
        new("uncommitted", [Follow, Follow, Follow, Flush, Checkpoint], [Follow, FollowAndRoll, Flush, CutToFirst, Checkpoint, Background, Restart, Kill, LosePages]),
        new("resumable", [Append, Roll, Transact, Follow, SavePoint, Transact], OfOneDirectory),
        new(
            "resumed",
            [Append, Transact, Roll, Transact, Follow, SavePoint, Append, Kill],
            [
                Follow, FollowAndRoll, SavePoint, CheckSkipped, CutLast, BeginCut, CutToFirst, BeginStartOverBehind, ExpireFirst, Checkpoint,
                Background, Restart, Kill, LosePages, LoseCheckpoints,
            ]),
        new(
            "following",
            [Append, Append, Roll, Append, Flush, Background, Checkpoint],
            [Follow, Flush, SavePoint, BeginCut, BeginStartOverAhead, BeginStartOverBehind, Checkpoint, Background, Restart, Kill, LosePages]),
        new(
            "compacted",
            [Transact, FollowAndRoll, Transact, FollowAndRoll, Background],
            [Append, FollowAndRoll, Flush, CutLast, CutToFirst, DeleteRecords, ExpireFirst, Compact, Checkpoint, Background, Restart, Kill, LoseBytes])
        {
            Config = Deleting with { CleanupPolicy = CleanupPolicy.Compact | CleanupPolicy.Delete },
        },
        new(
            "compacted with a point",
            [Follow, Transact, Follow, Transact, SavePoint, FollowAndRoll, Background],
            [Follow, SavePoint, CutLast, CutToFirst, Compact, CheckSkipped, Checkpoint, Restart, Kill, LoseBytes])
        {
            Config = Deleting with { CleanupPolicy = CleanupPolicy.Compact | CleanupPolicy.Delete },
        },
        new(
            "cut in a gap",
            [Follow, Transact, Follow, Transact, SavePoint, FollowAndRoll, Background, CutLast],
            [Follow, CutLast, Restart, Kill])
        {
            Config = Deleting with { CleanupPolicy = CleanupPolicy.Compact | CleanupPolicy.Delete },
        },
        new(
            "cut in a gap of an open transaction",
            [Follow, Transact, Follow, Transact, SavePoint, FollowAndRoll, Background, CutLast, CutLast, CutLast],
            [Follow, CutLast, Restart, Kill])
        {
            Config = Deleting with { CleanupPolicy = CleanupPolicy.Compact | CleanupPolicy.Delete },
        },
        new(
            "setting aside",
            [Append, Transact, Append, Roll, Transact, Roll, Follow, SavePoint, Background, Checkpoint],
            [SetLastAside, SetRestAside, SetAllAside, EmptyIntoStray, FollowAndRoll, Flush, Checkpoint, Background, Restart, Kill, LosePages]),
        new(
            "setting aside after a gap",
            [Follow, Transact, FollowAndRoll, Transact, Follow, SavePoint, FollowAndRoll, Background, Checkpoint],
            [SetLastAside, SetRestAside, SetAllAside, Compact, Follow, Background, Restart, Kill])
        {
            Config = Deleting with { CleanupPolicy = CleanupPolicy.Compact | CleanupPolicy.Delete },
        },
        new(
            "setting aside tiered",
            [Append, Transact, Roll, Background, ExpireLocally, FollowAndRoll, Follow, SavePoint, Checkpoint],
            [SetRestAside, SetAllAside, Follow, Background, Restart, Kill])
        {
            Config = Tiered,
        },
        new(
            "trimming a stray",
            [Append, Append, Append, Roll, Append, SavePoint, EmptyIntoStray],
            [TrimStrays, Follow, Flush, Restart, Kill]),
        new(
            "moving",
            [Append, Roll, Append, Flush, Background, Checkpoint],
            [Follow, Flush, SavePoint, CutLast, StartOverAhead, DeleteRecords, Checkpoint, Background, Recreate, Copy, Move, CancelMove, Restart, Kill, LoseUnsynced])
        {
            Directories = ["/a", "/b"],
        },
        new(
            "tiered",
            [Append, FollowAndRoll, Transact, Roll, Follow, Flush, Background, Checkpoint],
            [
                FollowAndRoll, Flush, ExpireLocally, SkipRemote, BeginSkipRemote, CutLast, CutToFirst, StartOverAhead, DeleteRecords, Checkpoint, Background,
                SavePoint, Restart, Kill, LosePages, LoseCheckpoints,
            ])
        {
            Config = Tiered,
        },
        new(
            "moving tiered",
            [Append, Transact, FollowAndRoll, Follow, Background, ExpireLocally, Flush, Checkpoint],
            [FollowAndRoll, ExpireLocally, SkipRemote, CutLast, DeleteRecords, Checkpoint, Background, Copy, Move, Restart, Kill, LoseUnsynced])
        {
            Config = Tiered,
            Directories = ["/a", "/b"],
        },
        new("beginning a journal", [], [Acknowledge, UseJournal, Roll, CutLast, Background, Restart, Kill, LoseUnsynced]),
        new(
            "journaled in overlapping rounds",
            [Acknowledge, Background],
            [ConfirmOverlapping, ReplaceInRound, UseJournal, EraseJournal, Background, Kill, LoseUnsynced]),
        new(
            "journaled after a stop",
            [UseJournal, Restart, Confirm],
            [Confirm, ConfirmOverlapping, Follow, Roll, ReplaceLast, EraseJournal, Checkpoint, Restart, Kill, LosePages]),
        new(
            "journaled after a replay",
            [UseJournal, Follow, Kill, Confirm],
            [Confirm, Follow, FollowAndRoll, ReplaceLast, SavePoint, Checkpoint, Restart, Kill, LoseUnsynced, LosePages]),
        new(
            "journaled",
            [UseJournal],
            [
                Confirm, BeginConfirm, Follow, Roll, Flush, SavePoint, ReplaceLast, ReplaceSegment, BeginCut, SetLastAside,
                DeleteRecords, ExpireAll, Checkpoint, Background, EraseJournal, Recreate, Restart, Kill, LoseUnsynced, LosePages,
            ]),
        new(
            "journaled in both files",
            [UseJournal, Acknowledge, Confirm],
            [Acknowledge, Confirm, Roll, ReplaceLast, CutToFirst, Checkpoint, Background, Restart, Kill, LoseUnsynced]),
        new(
            "journaled in a reused file",
            [UseJournal, Acknowledge, Confirm, Background, Acknowledge],
            [Confirm, Follow, CutLast, ReplaceLast, Background, Restart, Kill, LoseBytes]),
        new(
            "journaled and rolled",
            [Follow, UseJournal, Roll, Follow],
            [Confirm, ReplaceLast, CutToFirst, SetRestAside, ExpireFirst, Compact, Background, Restart, Kill, LoseUnsynced])
        {
            Config = Deleting with { CleanupPolicy = CleanupPolicy.Compact | CleanupPolicy.Delete },
        },
        new("journaled and moving", [UseJournal], [Confirm, ReplaceLast, Copy, Move, Background, Recreate, Restart, Kill, LoseUnsynced])
        {
            Directories = ["/a", "/b"],
        },
    ];

    public LogConfig Config { get; init; } = Deleting;

    public bool HasJournal => Setup.Concat(Operations).Contains(UseJournal);

    public string[] Directories { get; init; } = ["/a"];
}
