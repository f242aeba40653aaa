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

    public static bool StopsApacheKafka(CrashSample sample) => HasTornTopicId(sample.Disk.Files()) || RebuildsAfterTornSegment(sample.Disk.Files());

    /// <summary>The topic id of a new log gets its final name before it is synced, and Apache Kafka cannot load a directory in which one is torn.</summary>
    private static bool HasTornTopicId(Dictionary<string, FileInode> files) =>
        files.Any(static file => Path.GetFileName(file.Key) == "partition.metadata" && !file.Value.Bytes.AsSpan().StartsWith("version"u8));

    /// <summary>Apache Kafka fails to start if a segment ends in zeros and a later one lacks its offset index or has zeros in its transaction index.</summary>
    private static bool RebuildsAfterTornSegment(Dictionary<string, FileInode> files) => files.Keys
        .Where(static path => path.EndsWith(".log", StringComparison.Ordinal))
        .Order(StringComparer.Ordinal)
        .SkipWhile(path => !files[path].EndsInZeros)
        .Skip(1)
        .Any(path => !files.ContainsKey(Path.ChangeExtension(path, "index")) || files.GetValueOrDefault(Path.ChangeExtension(path, "txnindex"))?.EndsInZeros == true);
}
