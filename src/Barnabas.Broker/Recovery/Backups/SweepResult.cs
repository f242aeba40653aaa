namespace Barnabas.Broker.Backups;

/// <summary>What a later round takes over from a sweep. Immutable.</summary>
/// <param name="Round">The round whose list was swept.</param>
/// <param name="Replaced">How many indexes that list had.</param>
/// <param name="Indexes">What takes their place.</param>
/// <param name="Damaged">The copies that their leaders must make again.</param>
internal sealed record SweepResult(
    long Round, int Replaced, IReadOnlyList<string> Indexes, IReadOnlySet<((Guid, int) Key, long Generation)> Damaged)
{
    public PointList ApplyTo(PointList list) => list with
    {
        SweptRound = Round,
        Indexes = [.. Indexes, .. list.Indexes.Skip(Replaced)],
        Latest = list.Latest with { Logs = [.. list.Latest.Logs.Select(Mark)] },
    };

    private SavedLog Mark(SavedLog log) => log with
    {
        Copy = Damaged.Contains((log.Key, log.Copy.Generation)) ? log.Copy with { IsDamaged = true } : log.Copy,
        Draft = log.Draft is { } draft && !Damaged.Contains((log.Key, draft.Generation)) ? draft : null,
    };
}
