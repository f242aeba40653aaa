using System.Text.RegularExpressions;

namespace Barnabas.Storage.Tests.CrashStates;

/// <summary>EXCLUSIONS: faults that the search finds in the storage, and that are not fixed yet. This is the only place that excuses a finding.</summary>
internal static class KnownFaults
{
    private static readonly (string Rule, string Sequence)[] All =
    [
        // A start over deletes the oldest segment first.
        ("the log starts too late", "StartOver"),

        // A start does not finish or sync a cut that a kill or an error has interrupted.
        ("removed records are back", @"(Cut|StartOver)\w+\[.*, Flush$"),

        // Without a recovery point, a gap between segments passes for compaction.
        ("the log has a hole", "LoseCheckpoints"),

        // A log takes records although a full disk has refused its topic id.
        ("records have lost their topic id", @"\[NoSpace"),

        // A cut does not sync the transaction index that it shortens, and a clean stop does not either.
        ("the transaction index is wrong", "Cut.*Restart"),

        // A start after a kill gives no checkpoint entry to a log whose first segments were deleted without a sync.
        ("deleted records are back", "Expire.*Kill"),

        // The target's rename is undone without a sync, after a sync that has failed.
        ("throws IOException", @"Move\[IoError at \d+: SyncDirectory"),
    ];

    public static bool Explain(Finding finding) => All.Any(known => known.Rule == finding.Violation.Rule && Regex.IsMatch(finding.Sequence, known.Sequence));
}
