using Barnabas.Client.Records;

namespace Barnabas.Cli.Restoring;

/// <summary>
/// The revert of a key that has records in several partitions. Each partition gets its own earlier value or a tombstone. But readers
/// take the key's newest record, so the right one is then appended again.
/// </summary>
internal static class SplitKey
{
    /// <summary>Marks the revert's tombstones, so that a run after an interruption does not take them for later deletions.</summary>
    private const string Mark = "barnabas.revert";

    /// <summary>The records that must be appended now. The right record comes in a later round than the others.</summary>
    public static IEnumerable<KeyedRecord> CorrectionsOf(KeyChange[] changes)
    {
        if (Array.Exists(changes, static change => change.NeedsCorrection))
        {
            return changes.Where(static change => change.NeedsCorrection).Select(Marked);
        }

        return HomeOf(changes) is { } home && Covering(changes, home) is not null ? [home.Wanted] : [];
    }

    /// <summary>A key is not new, or unchanged, if it gets a value from another partition.</summary>
    public static KeyFate FateOf(KeyChange change, KeyChange[] changes)
    {
        if (HomeOf(changes) is not { } home || home == change)
        {
            return change.Fate;
        }

        if (change.Later is null && home.Fate == KeyFate.Erased)
        {
            return KeyFate.Erased;
        }

        bool getsHomeRecord = change.Fate == KeyFate.Deleted || (change.Fate != KeyFate.Reverted && Covering(changes, home) == change);
        if (!getsHomeRecord)
        {
            return change.Fate;
        }

        return home.Wanted.Value is null ? KeyFate.Deleted : KeyFate.Reverted;
    }

    public static bool IsMarked(KeyedRecord record) => record is { Value: null, Headers: [{ Key: Mark }] };

    /// <summary>The partition of the key's newest record after the period, or else before it; null if the key is new.</summary>
    private static KeyChange? HomeOf(KeyChange[] changes) =>
        changes.Where(static change => change.Later is { } later && !IsMarked(later)).MaxBy(static change => RankOf(change.Later!))
        ?? changes.Where(static change => change.Earlier is not null).MaxBy(static change => RankOf(change.Earlier!));

    /// <summary>The partition in which the period or the revert has left a record that readers prefer to the right one, or null.</summary>
    private static KeyChange? Covering(KeyChange[] changes, KeyChange home)
    {
        KeyChange newest = changes.MaxBy(static change => RankOf(change.Last))!;

        // Another attempt can break a tie, but cannot overtake a timestamp from the future.
        bool hasGivenUp = home.IsAppendedLast && home.Last.Timestamp < newest.Last.Timestamp;
        return newest.IsTouched && !hasGivenUp && !KeyChange.HaveSameContent(newest.Last, home.Wanted) ? newest : null;
    }

    private static (long Timestamp, int Partition) RankOf(KeyedRecord record) => (record.Timestamp, record.Partition);

    private static KeyedRecord Marked(KeyChange change) =>
        change is { Later: null, Wanted.Value: null } ? change.Wanted with { Headers = [new Header(Mark, [])] } : change.Wanted;
}
